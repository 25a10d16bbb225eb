namespace Cavra.Actors.Grains.Targets;

public class TargetOperationGateTests
{
    [Theory]
    [InlineData("host:a", 2, "host:b", false)]
    [InlineData("kube:eu/shop", 2, "kube:us/shop", false)]
    [InlineData("path/a", 2, "path/b", false)]
    [InlineData("host:a", 2, "host:a", true)]
    [InlineData("host:a", 1, "host:b", true)]
    [InlineData("kube:eu/shop", 2, "kube:eu", true)]
    public async Task Run_EarlierOperationPending_WaitsOnlyIfSessionOrTargetIsShared(string held, long session, string target, bool waits)
    {
        var (gate, pending, hasRun) = (new TargetOperationGate(), new TaskCompletionSource(), false);
        _ = gate.RunAsync(new(1), [held], () => pending.Task);

        var second = gate.RunAsync(new(session), [target], () => Task.FromResult(hasRun = true));

        hasRun.ShouldBe(!waits);
        pending.SetException(new TimeoutException());
        await second;
        hasRun.ShouldBeTrue();
    }
}

using Cavra.Actors.Application.Operations;

namespace Cavra.Actors.ApiHost.Tests.Hosting;

public sealed class RepeatedWorkTests
{
    [Fact]
    public async Task Look_ThatFailsForAnyReason_IsSaidOnce_AndTheNextOneComes()
    {
        using var work = new FailsTwice();

        await work.StartAsync(CancellationToken.None);
        await work.Succeeded.Task.WaitAsync(TimeSpan.FromMinutes(1));
        await work.StopAsync(CancellationToken.None);

        work.Failures.ShouldBe([true, false]);
        work.ExecuteTask!.IsFaulted.ShouldBeFalse();
    }

    private sealed class FailsTwice() : PeriodicService(TimeSpan.FromMilliseconds(1), TimeProvider.System)
    {
        public TaskCompletionSource Succeeded { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public List<bool> Failures { get; } = [];

        public override Task RunOnceAsync(CancellationToken cancellationToken)
        {
            if (Failures.Count < 2) throw new InvalidOperationException("no outage, but a fault of the code");
            Succeeded.TrySetResult();
            return Task.CompletedTask;
        }

        protected override void OnIterationFailed(Exception error, bool isFirstFailure) => Failures.Add(isFirstFailure);
    }
}

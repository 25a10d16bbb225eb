using Cavra.Actors.Installation.Galaxy;

namespace Cavra.Actors.Installation.Tests.Processes;

public sealed class BubblewrapProcessTests
{
    // On a busy machine, such a process can end before the thread that started it runs again.
    [Fact]
    public async Task Run_ProcessesThatEndAtOnce_ReturnsEachResult()
    {
        var limits = new ParallelOptions { MaxDegreeOfParallelism = 32, CancellationToken = TestContext.Current.CancellationToken };

        await Parallel.ForAsync(0, 500, limits, async (_, cancellationToken) =>
        {
            var error = await BubblewrapProcess.RunAsync("/bin/false", [], Stream.Null, maxOutputBytes: 0, cancellationToken);
            error.ShouldBe("The sandbox exited with code 1.");
        }).WaitAsync(TimeSpan.FromMinutes(2), TestContext.Current.CancellationToken);
    }
}

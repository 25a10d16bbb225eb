using Cavra.Actors.Application.Operations;

namespace Cavra.Actors.Application.Tests.Operations;

public sealed class PeriodicServiceTests
{
    [Fact]
    public async Task RunOnce_UnexpectedException_IsReportedAndRetried()
    {
        using var service = new TwiceFailingService();

        await service.StartAsync(CancellationToken.None);
        await service.Succeeded.Task.WaitAsync(TimeSpan.FromMinutes(1));
        await service.StopAsync(CancellationToken.None);

        service.Failures.ShouldBe([true, false]);
        service.ExecuteTask!.IsFaulted.ShouldBeFalse();
    }

    private sealed class TwiceFailingService() : PeriodicService(TimeSpan.FromMilliseconds(1), TimeProvider.System)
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

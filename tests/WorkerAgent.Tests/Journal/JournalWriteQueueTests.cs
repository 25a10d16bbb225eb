using Cavra.Actors.Identity;
using Cavra.Actors.WorkerAgent.Journal;

namespace Cavra.Actors.WorkerAgent.Tests.Journal;

public sealed class JournalWriteQueueTests
{
    private readonly JournalWriteQueue _queue = new();

    [Fact]
    public void DequeueAll_UnawaitedWrites_ReturnsThemInOrder()
    {
        for (var n = 1; n <= 3; n++)
            _queue.Enqueue(CreateWrite(n, isAwaited: false));

        GetStepNumbers(_queue.DequeueAll([])!).ShouldBe([1, 2, 3]);
    }

    [Fact]
    public async Task Enqueue_OverCapacity_BlocksWithoutLosingWrites()
    {
        const int total = (3 * JournalWriteQueue.Capacity) + 1;
        var writers = Task.WhenAll(Enumerable.Range(0, 4).Select(writer => Task.Run(() =>
        {
            for (var n = writer; n < total; n += 4)
                _queue.Enqueue(CreateWrite(n, isAwaited: n % 7 == 0));
        })));

        var dequeued = new List<int>();
        while (dequeued.Count < total)
        {
            var batch = _queue.DequeueAll([])!;
            batch.Count.ShouldBeInRange(1, JournalWriteQueue.Capacity);
            dequeued.AddRange(GetStepNumbers(batch));
        }

        await writers;
        for (var writer = 0; writer < 4; writer++)
            dequeued.Where(n => n % 4 == writer).ShouldBe(Enumerable.Range(0, total).Where(n => n % 4 == writer));
    }

    [Fact]
    public void Close_WritesPending_DrainsThemAndRejectsNewOnes()
    {
        _queue.Enqueue(CreateWrite(1, isAwaited: false));
        _queue.Close();

        Should.Throw<ObjectDisposedException>(() => _queue.Enqueue(CreateWrite(2, isAwaited: true)));
        GetStepNumbers(_queue.DequeueAll([])!).ShouldBe([1]);
        _queue.DequeueAll([]).ShouldBeNull();
    }

    private static PendingJournalWrite CreateWrite(int stepNumber, bool isAwaited) =>
        new(new StartedRecord(new StepKey(AssignmentId.ForSession(new SessionId(1), 1), stepNumber, 1, false)), [], isAwaited, new());

    private static IEnumerable<int> GetStepNumbers(List<PendingJournalWrite> batch) => batch.Select(entry => ((StartedRecord)entry.Record).Key.Step);
}

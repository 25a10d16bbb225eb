using Cavra.Actors.Identity;
using Cavra.Actors.WorkerAgent.Journal;

namespace Cavra.Actors.WorkerAgent.Tests.Journal;

public sealed class JournalQueueTests
{
    private readonly JournalWriteQueue _queue = new();

    [Fact]
    public void NobodyWaitsForIt_ComesSoonAllTheSame_InItsOrder()
    {
        for (var n = 1; n <= 3; n++)
            _queue.Enqueue(Line(n, isAwaited: false));

        Numbers(_queue.DequeueAll([])!).ShouldBe([1, 2, 3]);
    }

    [Fact]
    public async Task MoreThanMayWait_AreHeldUpUntilTheWriterHasTakenSome_AndNoneIsLost()
    {
        const int all = (3 * JournalWriteQueue.Capacity) + 1;
        var writers = Task.WhenAll(Enumerable.Range(0, 4).Select(writer => Task.Run(() =>
        {
            for (var n = writer; n < all; n += 4)
                _queue.Enqueue(Line(n, isAwaited: n % 7 == 0));
        })));

        var taken = new List<int>();
        while (taken.Count < all)
        {
            var batch = _queue.DequeueAll([])!;
            batch.Count.ShouldBeInRange(1, JournalWriteQueue.Capacity);
            taken.AddRange(Numbers(batch));
        }

        await writers;
        for (var writer = 0; writer < 4; writer++)
            taken.Where(n => n % 4 == writer).ShouldBe(Enumerable.Range(0, all).Where(n => n % 4 == writer));
    }

    [Fact]
    public void Closed_GivesWhatItHas_AndTakesNothingMore()
    {
        _queue.Enqueue(Line(1, isAwaited: false));
        _queue.Close();

        Should.Throw<ObjectDisposedException>(() => _queue.Enqueue(Line(2, isAwaited: true)));
        Numbers(_queue.DequeueAll([])!).ShouldBe([1]);
        _queue.DequeueAll([]).ShouldBeNull();
    }

    private static PendingJournalWrite Line(int number, bool isAwaited) =>
        new(new StartedRecord(new StepKey(AssignmentId.ForSession(new SessionId(1), 1), number, 1, false)), [], isAwaited, new());

    private static IEnumerable<int> Numbers(List<PendingJournalWrite> batch) => batch.Select(entry => ((StartedRecord)entry.Record).Key.Step);
}

using Cavra.Actors.Storage.Journal;

namespace Cavra.Actors.Storage.Tests.Journal;

public sealed class CommitGroupSelectorTests
{
    [Fact]
    public void DequeueGroup_AppendExceedsByteLimit_HoldsBackLaterAppendsOfItsSession()
    {
        var first = new PendingCommit(SampleCommitFactory.CreateFirstCommit(SampleCommitFactory.NextSessionId()), 0);
        var large = new PendingCommit(SampleCommitFactory.CreateFirstCommit(SampleCommitFactory.NextSessionId(), events: 10), 0);
        var small = new PendingCommit(SampleCommitFactory.CreateNextCommit(large.Commit, events: 1), 0);
        List<PendingCommit> waiting = [first, large, small];

        var group = new CommitGroupSelector(maxCount: 10, first.PayloadBytes + small.PayloadBytes).DequeueGroup(waiting);

        group.ShouldBe([first]);
        waiting.ShouldBe([large, small]);
    }
}

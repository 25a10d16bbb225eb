using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Identity;
using Cavra.Actors.Journal;

namespace Cavra.Actors.Silo.Evidence;

/// <summary>Wraps the session journal and records each session's new chain head, so that the next checkpoint anchors it.</summary>
internal sealed class CheckpointedJournal(ISessionJournal journal, EvidenceCheckpointService checkpoints) : ISessionJournal
{
    public async ValueTask<AppendResult> AppendCommitAsync(SessionCommit commit)
    {
        var result = await journal.AppendCommitAsync(commit);
        if (result.Outcome == AppendOutcome.Committed && !commit.Events.IsEmpty)
            checkpoints.RecordHead(new(commit.Session, commit.Events[^1].EventId, commit.Events[^1].Hash));
        return result;
    }

    public Task<SessionHistory?> LoadHistoryAsync(SessionId session) => journal.LoadHistoryAsync(session);

    public Task<long> GetLastSequenceAsync(SessionId session) => journal.GetLastSequenceAsync(session);
}

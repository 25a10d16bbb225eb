using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Identity;
using Cavra.Actors.Journal;

namespace Cavra.Actors.Silo.Evidence;

/// <summary>Wraps the session journal and records each session's new chain head, so that the next checkpoint anchors it.</summary>
internal sealed class CheckpointedJournal(ISessionJournal journal, Checkpoints checkpoints) : ISessionJournal
{
    public async ValueTask<AppendResult> Append(SessionCommit commit)
    {
        var result = await journal.Append(commit);
        if (result.Outcome == AppendOutcome.Committed && !commit.Events.IsEmpty)
            checkpoints.Note(new(commit.Session, commit.Events[^1].EventId, commit.Events[^1].Hash));
        return result;
    }

    public Task<SessionHistory?> Load(SessionId session) => journal.Load(session);

    public Task<long> LastSeq(SessionId session) => journal.LastSeq(session);
}

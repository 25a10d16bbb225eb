using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Identity;
using Cavra.Actors.Storage.Sessions;

namespace Cavra.Actors.Storage.Journal;

/// <summary>Stores session events in PostgreSQL.</summary>
internal sealed class SessionJournal(GroupCommitWriter groupCommit, SessionHistoryLoader histories) : ISessionJournal
{
    public ValueTask<AppendResult> AppendCommitAsync(SessionCommit commit) => new(groupCommit.AppendCommitAsync(commit));

    public Task<SessionHistory?> LoadHistoryAsync(SessionId session) => histories.LoadHistoryAsync(session);

    public Task<long> GetLastSequenceAsync(SessionId session) => histories.GetLastSequenceAsync(session);
}

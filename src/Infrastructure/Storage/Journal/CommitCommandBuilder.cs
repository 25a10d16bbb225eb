using Cavra.Actors.Storage.Notifications;
using Npgsql;

namespace Cavra.Actors.Storage.Journal;

/// <summary>Collects the rows for one commit statement, which either creates sessions or updates them.</summary>
internal sealed class CommitCommandBuilder(NotificationRoutingTable routing)
{
    internal IdempotencyKeyRowSet IdempotencyKeys { get; } = new();

    internal NewSessionRowSet CreatedSessions { get; } = new();

    internal ChangedSessionRowSet ChangedSessions { get; } = new();

    internal EventRowSet Events { get; } = new();

    internal StepRowSet Steps { get; } = new();

    internal HostHistoryRowSet Hosts { get; } = new();

    internal AssignmentRowSet Assignments { get; } = new();

    internal AuditRowSet Audit { get; } = new();

    internal OutboxRowSet Notifications { get; } = new();

    internal LeaseRowSet Leases { get; } = new();

    internal RequiredLockRowSet Locks { get; } = new();

    internal bool IsEmpty => CreatedSessions.Count + ChangedSessions.Count == 0;

    internal void Clear()
    {
        IdempotencyKeys.Clear();
        CreatedSessions.Clear();
        ChangedSessions.Clear();
        Events.Clear();
        Steps.Clear();
        Hosts.Clear();
        Assignments.Clear();
        Audit.Clear();
        Leases.Clear();
        Locks.Clear();
        Notifications.Clear();
    }

    internal void AddCommit(PendingCommit pending)
    {
        var commit = pending.Commit;
        var session = commit.Session.Value;
        if (pending.IsCreate) CreatedSessions.Add(pending);
        else ChangedSessions.Add(pending);
        if (commit.Idempotency is not null) IdempotencyKeys.Add(pending);
        foreach (var stored in commit.Events) Events.AddEvent(stored);
        foreach (var step in commit.Steps)
        {
            if (!pending.IsCreate || !StepRowSet.IsInInitialState(step)) Steps.Add((session, step));
        }
        foreach (var host in commit.Hosts) Hosts.Add((session, host));
        foreach (var assignment in commit.Assignments) Assignments.Add((session, assignment));
        foreach (var entry in commit.Audit) Audit.Add((session, entry));
        foreach (var lease in commit.Leases) Leases.Add((session, lease));
        foreach (var target in commit.RequiredLocks) Locks.Add((session, target));
        foreach (var notice in commit.Outbox)
        {
            foreach (var provider in routing.GetQueues(commit.Tenant, notice))
                Notifications.Add((session, notice, provider, notice.DueAt ?? commit.Row.UpdatedAt));
        }
    }

    internal NpgsqlBatchCommand BuildCommand()
    {
        var parts = GetPopulatedParts();
        var command = new NpgsqlBatchCommand(CommitSqlBuilder.GetCommitSql(parts));
        var parameters = command.Parameters;
        if (parts.HasFlag(CommitRowKinds.IdempotencyKeys)) IdempotencyKeys.AddParameters(parameters);
        if (parts.HasFlag(CommitRowKinds.Locks)) Locks.AddParameters(parameters);
        if (parts.HasFlag(CommitRowKinds.Creates)) CreatedSessions.AddParameters(parameters);
        else ChangedSessions.AddParameters(parameters);
        Events.AddParameters(parameters);
        if (parts.HasFlag(CommitRowKinds.Creates) || parts.HasFlag(CommitRowKinds.Steps)) Steps.AddParameters(parameters);
        if (parts.HasFlag(CommitRowKinds.Hosts)) Hosts.AddParameters(parameters);
        if (parts.HasFlag(CommitRowKinds.Assignments)) Assignments.AddParameters(parameters);
        if (parts.HasFlag(CommitRowKinds.Audit)) Audit.AddParameters(parameters);
        if (parts.HasFlag(CommitRowKinds.Notifications)) Notifications.AddParameters(parameters);
        if (parts.HasFlag(CommitRowKinds.Leases)) Leases.AddParameters(parameters);
        return command;
    }

    private CommitRowKinds GetPopulatedParts()
        => (CreatedSessions.Count > 0 ? CommitRowKinds.Creates : CommitRowKinds.None)
            | (Steps.Count > 0 ? CommitRowKinds.Steps : CommitRowKinds.None)
            | (Hosts.Count > 0 ? CommitRowKinds.Hosts : CommitRowKinds.None)
            | (Assignments.Count > 0 ? CommitRowKinds.Assignments : CommitRowKinds.None)
            | (Leases.Count > 0 ? CommitRowKinds.Leases : CommitRowKinds.None)
            | (Locks.Count > 0 ? CommitRowKinds.Locks : CommitRowKinds.None)
            | (Audit.Count > 0 ? CommitRowKinds.Audit : CommitRowKinds.None)
            | (Notifications.Count > 0 ? CommitRowKinds.Notifications : CommitRowKinds.None)
            | (IdempotencyKeys.Count > 0 ? CommitRowKinds.IdempotencyKeys : CommitRowKinds.None);
}

using System.Runtime.InteropServices;
using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Journal;
using Cavra.Actors.Sessions;
using Cavra.Actors.Storage.Rows;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Storage.Journal;

/// <summary>The mutable columns of existing sessions, plus the expected sequence number that fences each append.</summary>
internal class ChangedSessionRowSet : SqlRowSet<PendingCommit>
{
    private const string ExpectedSeqColumn = "expected_seq";

    internal ChangedSessionRowSet()
    {
        AddBigintColumn("session_id", p => p.Commit.Session.Value);
        AddTextColumn("tenant_id", p => p.Commit.Tenant.Value);
        AddBigintColumn(ExpectedSeqColumn, p => p.Commit.ExpectedSeq);
        AddBigintColumn("last_event_seq", p => p.NewSeq);
        AddBytesColumn("head_hash", p => p.HeadHash);
        AddTextColumn("state", p => WireNames<SessionState>.GetName(p.Commit.Row.State));
        AddTextColumn("reason", p => WireNames<SessionReason>.GetName(p.Commit.Row.Reason));
        AddBooleanColumn("live", p => p.Commit.Row.IsActive);
        AddTextColumn("worker_id", p => p.Commit.Row.WorkerId?.Value);
        AddTextColumn("transport_channel", p => WireNames<TransportChannel>.GetName(p.Commit.Row.TransportChannel));
        AddIntegerColumn("current_step", p => p.Commit.Row.CurrentStep);
        AddIntegerColumn("assignment_retry_count", p => p.Commit.Row.AssignmentRetryCount);
        AddTimestampColumn("started_at", p => p.Commit.Row.StartedAt);
        AddTimestampColumn("completed_at", p => p.Commit.Row.CompletedAt);
        AddTimestampColumn("updated_at", p => p.Commit.Row.UpdatedAt);
        AddTimestampColumn("deadline_at", p => p.Commit.Row.DeadlineAt);
        AddTimestampColumn("scheduled_for", p => p.Commit.Row.ScheduledFor);
        AddTextColumn("run_outcome", p => WireNames<RunOutcome>.GetName(p.Commit.Row.Outcome));
        AddBigintColumn("outcome_seq", p => p.Commit.Row.Outcome is null ? null : p.NewSeq);
        AddTextColumn("headline", p => SessionCommitValidator.IsStorableText(p.Commit.Row.Headline) ? p.Commit.Row.Headline : null);
    }

    /// <summary>The names of the columns that exist in <c>execution_sessions</c>.</summary>
    internal IEnumerable<string> TableColumns => ColumnNames.Where(n => n != ExpectedSeqColumn);
}

/// <summary>All columns of newly created sessions.</summary>
internal sealed class NewSessionRowSet : ChangedSessionRowSet
{
    internal NewSessionRowSet()
    {
        AddTextColumn("ticket_id", p => GetStaticRow(p).TicketId);
        AddTextColumn("runbook_id", p => GetStaticRow(p).RunbookId);
        AddIntegerColumn("runbook_version", p => GetStaticRow(p).RunbookVersion);
        AddTextColumn("runbook_digest", p => GetStaticRow(p).RunbookDigest);
        AddTextColumn("plan_digest", p => GetStaticRow(p).PlanDigest);
        AddTextColumn("validation_mode", p => WireNames<ValidationMode>.GetName(GetStaticRow(p).ValidationMode));
        AddTextColumn("environment", p => WireNames<TargetEnvironment>.GetName(GetStaticRow(p).Environment));
        AddTextColumn("environment_profile", p => WireNames<EnvironmentProfile>.GetName(GetStaticRow(p).EnvironmentProfile));
        AddTextColumn("sandbox_profile", p => GetStaticRow(p).SandboxProfile);
        AddTextColumn("idempotency_key", p => GetStaticRow(p).IdempotencyKey);
        AddTextColumn("requested_by", p => GetStaticRow(p).RequestedBy);
        AddTimestampColumn("created_at", p => GetStaticRow(p).CreatedAt);
        AddTextColumn("source", p => WireNames<SessionSource>.GetName(GetStaticRow(p).Origin?.Source));
        AddTextColumn("source_name", p => GetStaticRow(p).Origin?.Name);
        AddTextColumn("source_reason", p => GetStaticRow(p).Origin?.Reason);
        AddBigintColumn("parent_id", p => GetStaticRow(p).ParentId?.Value);
        AddBooleanColumn("is_grant_request", p => p.Commit.Plan?.RequestedGrant is not null);
        AddBigintColumn("scope_id", p => p.ScopeId);
    }

    private static SessionStaticRow GetStaticRow(PendingCommit pending) => pending.Commit.Row.Static!;
}

/// <summary>Event rows, which make up most of every batch.</summary>
internal sealed class EventRowSet : SqlRowSet<EventRowSet.EventWithOutputSize>
{
    internal EventRowSet()
    {
        AddBigintColumn("session_id", e => e.Event.SessionId.Value);
        AddBigintColumn("event_id", e => e.Event.EventId);
        AddIntegerColumn("step_number", e => e.Event.StepNumber);
        AddTextColumn("event_type", e => e.Event.EventType);
        AddTextColumn("payload", e => e.Event.Payload);
        AddTextColumn("actor", e => e.Event.Actor);
        AddTextColumn("worker_id", e => e.Event.WorkerId);
        AddTextColumn("trace_id", e => e.Event.TraceId);
        AddTimestampColumn("created_at", e => e.Event.CreatedAt);
        AddBytesColumn("hash", e => ImmutableCollectionsMarshal.AsArray(e.Event.Hash));
        AddTextColumn("chunk_type", e => e.ChunkType);
        AddIntegerColumn("output_bytes", e => e.Bytes);
    }

    internal void AddEvent(StoredEvent stored)
    {
        var (chunkType, bytes) = stored.EventType == EventTypes.StepOutput ? OutputChunkParser.ReadTypeAndLength(stored.Payload) : default;
        Add(new EventWithOutputSize(stored, chunkType, bytes));
    }

    /// <summary>An event, with its chunk type and byte length if it is step output.</summary>
    internal readonly record struct EventWithOutputSize(StoredEvent Event, string? ChunkType, int? Bytes);
}

/// <summary>
/// Rows for changed steps. A new session sends only the steps that differ from their initial state; the database copies the rest from the
/// plan.
/// </summary>
internal sealed class StepRowSet : SqlRowSet<(long Session, StepRow Step)>
{
    /// <summary>Separates credential IDs within one column. No ID can contain this character.</summary>
    internal const char CredentialSeparator = '\u001f';

    internal StepRowSet()
    {
        AddBigintColumn("session_id", r => r.Session);
        AddIntegerColumn("step_number", r => r.Step.StepNumber);
        AddTextColumn("state", r => WireNames<StepState>.GetName(r.Step.State));
        AddTextColumn("reason", r => WireNames<StepReason>.GetName(r.Step.Reason));
        AddTextColumn("outcome", r => WireNames<StepOutcome>.GetName(r.Step.Outcome));
        AddIntegerColumn("attempt", r => r.Step.Attempt);
        AddIntegerColumn("exit_code", r => r.Step.ExitCode);
        AddBigintColumn("execution_ms", r => r.Step.ExecutionMs);
        AddTimestampColumn("started_at", r => r.Step.StartedAt);
        AddTimestampColumn("completed_at", r => r.Step.CompletedAt);
        AddTextColumn("credentials", r => r.Step.CredentialsUsed.IsDefaultOrEmpty ? null : string.Join(CredentialSeparator, r.Step.CredentialsUsed));
        AddTextColumn("step_values", r => r.Step.Values.IsEmpty ? null : JsonSerializer.Serialize(r.Step.Values, WireJson.Options));
    }

    /// <summary>Returns whether the step is still pending with no attempt or result.</summary>
    internal static bool IsInInitialState(StepRow row) =>
        row
            is
        {
            State: StepState.Pending,
            Reason: null,
            Outcome: null,
            Attempt: 0,
            ExitCode: null,
            ExecutionMs: null,
            StartedAt: null,
            CompletedAt: null
        }
        && row.CredentialsUsed.IsDefaultOrEmpty;
}

/// <summary>Rows for a step's result on each host.</summary>
internal sealed class HostHistoryRowSet : SqlRowSet<(long Session, HostRow Row)>
{
    internal HostHistoryRowSet()
    {
        AddBigintColumn("session_id", r => r.Session);
        AddTextColumn("host", r => r.Row.Progress.Host);
        AddIntegerColumn("step_number", r => r.Row.StepNumber);
        AddIntegerColumn("attempt", r => r.Row.Attempt);
        AddTimestampColumn("at", r => r.Row.At);
        AddTextColumn("state", r => WireNames<StepState>.GetName(r.Row.Progress.State));
        AddTextColumn("outcome", r => WireNames<StepOutcome>.GetName(r.Row.Progress.Outcome));
        AddTextColumn("reason", r => WireNames<StepReason>.GetName(r.Row.Progress.Reason));
        AddIntegerColumn("exit_code", r => r.Row.Progress.ExitCode);
        AddBigintColumn("execution_ms", r => r.Row.Progress.ExecutionMs);
        AddTextColumn("detail", r => ToStorableText(r.Row.Progress.Detail));
        AddBooleanColumn("rollback_failed", r => r.Row.Progress.RollbackFailed);
        AddBooleanColumn("is_read", r => r.Row.IsRead);
    }

    /// <summary>
    /// Workers can send arbitrary text. Event JSON escapes NUL characters and unpaired surrogates, but a text column cannot store them.
    /// </summary>
    private static string? ToStorableText(string? text) =>
        SessionCommitValidator.IsStorableText(text) ? text : Encoding.UTF8.GetString(Encoding.UTF8.GetBytes(text!)).Replace('\0', '\ufffd');
}

internal sealed class AssignmentRowSet : SqlRowSet<(long Session, AssignmentRow Row)>
{
    internal AssignmentRowSet()
    {
        AddBigintColumn("session_id", r => r.Session);
        AddTextColumn("assignment_id", r => r.Row.AssignmentId.Value);
        AddTextColumn("worker_id", r => r.Row.WorkerId.Value);
        AddIntegerColumn("attempt", r => r.Row.Attempt);
        AddTextColumn("status", r => r.Row.Status);
        AddTimestampColumn("assigned_at", r => r.Row.AssignedAt);
        AddTimestampColumn("acked_at", r => r.Row.AckedAt);
        AddTimestampColumn("released_at", r => r.Row.ReleasedAt);
        AddTextColumn("failure_reason", r => r.Row.FailureReason);
    }
}

internal sealed class RequiredLockRowSet : SqlRowSet<(long Session, string Target)>
{
    internal RequiredLockRowSet()
    {
        AddBigintColumn("session_id", r => r.Session);
        AddTextColumn("target", r => r.Target);
    }
}

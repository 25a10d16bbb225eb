using System.Runtime.InteropServices;
using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Journal;
using Cavra.Actors.Sessions;
using Cavra.Actors.Storage.Rows;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Storage.Journal;

/// <summary>The mutable columns of existing sessions, plus the expected sequence number that fences each append.</summary>
internal class ChangedSessionRows : RowSet<PendingCommit>
{
    private const string Expected = "expected_seq";

    internal ChangedSessionRows()
    {
        Bigint("session_id", p => p.Commit.Session.Value);
        Text("tenant_id", p => p.Commit.Tenant.Value);
        Bigint(Expected, p => p.Commit.ExpectedSeq);
        Bigint("last_event_seq", p => p.NewSeq);
        Bytes("head_hash", p => p.HeadHash);
        Text("state", p => WireNames<SessionState>.Name(p.Commit.Row.State));
        Text("reason", p => WireNames<SessionReason>.Name(p.Commit.Row.Reason));
        Boolean("live", p => p.Commit.Row.Live);
        Text("worker_id", p => p.Commit.Row.WorkerId?.Value);
        Text("transport_channel", p => WireNames<TransportChannel>.Name(p.Commit.Row.TransportChannel));
        Integer("current_step", p => p.Commit.Row.CurrentStep);
        Integer("assignment_retry_count", p => p.Commit.Row.AssignmentRetryCount);
        Instant("started_at", p => p.Commit.Row.StartedAt);
        Instant("completed_at", p => p.Commit.Row.CompletedAt);
        Instant("updated_at", p => p.Commit.Row.UpdatedAt);
        Instant("deadline_at", p => p.Commit.Row.DeadlineAt);
    }

    /// <summary>The names of the columns that exist in <c>execution_sessions</c>.</summary>
    internal IEnumerable<string> Stored => Names.Where(n => n != Expected);
}

/// <summary>All columns of newly created sessions.</summary>
internal sealed class NewSessionRows : ChangedSessionRows
{
    internal NewSessionRows()
    {
        Text("ticket_id", p => Of(p).TicketId);
        Text("runbook_id", p => Of(p).RunbookId);
        Integer("runbook_version", p => Of(p).RunbookVersion);
        Text("runbook_digest", p => Of(p).RunbookDigest);
        Text("plan_digest", p => Of(p).PlanDigest);
        Text("validation_mode", p => WireNames<ValidationMode>.Name(Of(p).ValidationMode));
        Text("environment", p => WireNames<TargetEnvironment>.Name(Of(p).Environment));
        Text("environment_profile", p => WireNames<EnvironmentProfile>.Name(Of(p).EnvironmentProfile));
        Text("sandbox_profile", p => Of(p).SandboxProfile);
        Text("idempotency_key", p => Of(p).IdempotencyKey);
        Text("requested_by", p => Of(p).RequestedBy);
        Instant("created_at", p => Of(p).CreatedAt);
        Text("source", p => WireNames<SessionSource>.Name(Of(p).Origin?.Source));
        Text("source_name", p => Of(p).Origin?.Name);
        Text("source_reason", p => Of(p).Origin?.Reason);
        Bigint("parent_id", p => Of(p).ParentId?.Value);
    }

    private static SessionStaticRow Of(PendingCommit pending) => pending.Commit.Row.Static!;
}

/// <summary>Event rows, which make up most of every batch.</summary>
internal sealed class EventRows : RowSet<EventRows.Measured>
{
    internal EventRows()
    {
        Bigint("session_id", e => e.Event.SessionId.Value);
        Bigint("event_id", e => e.Event.EventId);
        Integer("step_number", e => e.Event.StepNumber);
        Text("event_type", e => e.Event.EventType);
        Text("payload", e => e.Event.Payload);
        Text("actor", e => e.Event.Actor);
        Text("worker_id", e => e.Event.WorkerId);
        Text("trace_id", e => e.Event.TraceId);
        Instant("created_at", e => e.Event.CreatedAt);
        Bytes("hash", e => ImmutableCollectionsMarshal.AsArray(e.Event.Hash));
        Text("chunk_type", e => e.ChunkType);
        Integer("output_bytes", e => e.Bytes);
    }

    internal void Add(StoredEvent stored)
    {
        var (chunkType, bytes) = stored.EventType == EventTypes.StepOutput ? OutputChunk.Measure(stored.Payload) : default;
        Add(new Measured(stored, chunkType, bytes));
    }

    /// <summary>An event, with its chunk type and byte length if it is step output.</summary>
    internal readonly record struct Measured(StoredEvent Event, string? ChunkType, int? Bytes);
}

/// <summary>
/// Rows for changed steps. A new session sends only the steps that differ from their initial state; the database copies the rest from the
/// plan.
/// </summary>
internal sealed class StepRows : RowSet<(long Session, StepRow Step)>
{
    /// <summary>Separates credential IDs within one column. No ID can contain this character.</summary>
    internal const char Separator = '\u001f';

    internal StepRows()
    {
        Bigint("session_id", r => r.Session);
        Integer("step_number", r => r.Step.StepNumber);
        Text("state", r => WireNames<StepState>.Name(r.Step.State));
        Text("reason", r => WireNames<StepReason>.Name(r.Step.Reason));
        Text("outcome", r => WireNames<StepOutcome>.Name(r.Step.Outcome));
        Integer("attempt", r => r.Step.Attempt);
        Integer("exit_code", r => r.Step.ExitCode);
        Bigint("execution_ms", r => r.Step.ExecutionMs);
        Instant("started_at", r => r.Step.StartedAt);
        Instant("completed_at", r => r.Step.CompletedAt);
        Text("credentials", r => r.Step.CredentialsUsed.IsDefaultOrEmpty ? null : string.Join(Separator, r.Step.CredentialsUsed));
        Text("step_values", r => r.Step.Values.IsEmpty ? null : JsonSerializer.Serialize(r.Step.Values, WireJson.Options));
    }

    /// <summary>Returns whether the step is still pending with no attempt or result.</summary>
    internal static bool IsPristine(StepRow row) =>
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
internal sealed class HostRows : RowSet<(long Session, HostRow Row)>
{
    internal HostRows()
    {
        Bigint("session_id", r => r.Session);
        Text("host", r => r.Row.Progress.Host);
        Integer("step_number", r => r.Row.StepNumber);
        Integer("attempt", r => r.Row.Attempt);
        Instant("at", r => r.Row.At);
        Text("state", r => WireNames<StepState>.Name(r.Row.Progress.State));
        Text("outcome", r => WireNames<StepOutcome>.Name(r.Row.Progress.Outcome));
        Text("reason", r => WireNames<StepReason>.Name(r.Row.Progress.Reason));
        Integer("exit_code", r => r.Row.Progress.ExitCode);
        Bigint("execution_ms", r => r.Row.Progress.ExecutionMs);
        Text("detail", r => Storable(r.Row.Progress.Detail));
    }

    /// <summary>
    /// Workers can send arbitrary text. Event JSON escapes NUL characters and unpaired surrogates, but a text column cannot store them.
    /// </summary>
    private static string? Storable(string? text) =>
        CommitShape.IsClean(text) ? text : Encoding.UTF8.GetString(Encoding.UTF8.GetBytes(text!)).Replace('\0', '\ufffd');
}

internal sealed class AssignmentRows : RowSet<(long Session, AssignmentRow Row)>
{
    internal AssignmentRows()
    {
        Bigint("session_id", r => r.Session);
        Text("assignment_id", r => r.Row.AssignmentId.Value);
        Text("worker_id", r => r.Row.WorkerId.Value);
        Integer("attempt", r => r.Row.Attempt);
        Text("status", r => r.Row.Status);
        Instant("assigned_at", r => r.Row.AssignedAt);
        Instant("acked_at", r => r.Row.AckedAt);
        Instant("released_at", r => r.Row.ReleasedAt);
        Text("failure_reason", r => r.Row.FailureReason);
    }
}

using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;
using Cavra.Actors.Storage.Rows;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Storage.Journal;

/// <summary>Idempotency key rows. The response is not stored; it is rebuilt from the session's state after the recorded event.</summary>
internal sealed class MarkRows : RowSet<PendingCommit>
{
    internal MarkRows()
    {
        Bigint("session_id", p => p.Commit.Session.Value);
        Text("tenant_id", p => p.Commit.Tenant.Value);
        Text("key", p => p.Commit.Idempotency!.Key);
        Text("route", p => p.Commit.Idempotency!.Route);
        Text("body_digest", p => p.Commit.Idempotency!.BodyDigest);
        Integer("status", p => p.Commit.IdempotentStatus);
        Bigint("event_id", p => p.NewSeq);
        Instant("created_at", p => p.Commit.Row.UpdatedAt);
    }
}

/// <summary>Audit rows that are committed atomically with their session's append (invariant I8).</summary>
internal sealed class AuditRows : RowSet<(long Session, AuditEntry Entry)>
{
    internal AuditRows()
    {
        Bigint("session_id", r => r.Session);
        Instant("at", r => r.Entry.At);
        Text("actor", r => r.Entry.Actor);
        Text("action", r => r.Entry.Action);
        Text("object", r => r.Entry.Object);
        Text("outcome", r => r.Entry.Outcome);
        Text("ip", r => r.Entry.Ip);
        Text("trace_id", r => r.Entry.TraceId);
        Text("detail", r => r.Entry.Detail);
    }
}

/// <summary>Outbox rows for notifications, which are sent only if the append commits.</summary>
internal sealed class NoticeRows : RowSet<(long Session, OutboxRow Row, string Connector, DateTimeOffset At)>
{
    internal NoticeRows()
    {
        Bigint("session_id", r => r.Session);
        Text("key", r => r.Row.Key);
        Text("event_type", r => r.Row.EventType);
        Text("connector", r => r.Connector);
        Text("payload", r => r.Row.PayloadJson);
        Instant("created_at", r => r.At);
    }
}

/// <summary>Rows for plans that this process has not yet stored in the database.</summary>
internal sealed class PlanRows : RowSet<(string Tenant, string Digest, string Json)>
{
    internal PlanRows()
    {
        Text("tenant_id", r => r.Tenant);
        Text("plan_digest", r => r.Digest);
        Text("plan", r => r.Json);
    }
}

/// <summary>Rows for the steps of newly stored plans, using the same columns as <c>execution_steps</c>.</summary>
internal sealed class PlanStepRows : RowSet<(string Tenant, string Digest, PlannedStep Step)>
{
    internal PlanStepRows()
    {
        Text("tenant_id", r => r.Tenant);
        Text("plan_digest", r => r.Digest);
        Integer("step_number", r => r.Step.Number);
        Text("name", r => r.Step.Name);
        Text("phase", r => WireNames<StepPhase>.Name(r.Step.Phase));
        Text("sandbox_profile", r => r.Step.SandboxProfile);
        Text("blast_radius", r => WireNames<BlastRadius>.Name(r.Step.BlastRadius));
        Text("approval_policy", r => r.Step.ApprovalPolicy);
        Text("command_payload", r => StepPayloads.Command(r.Step));
        Text("rollback_payload", r => StepPayloads.Rollback(r.Step));
    }
}

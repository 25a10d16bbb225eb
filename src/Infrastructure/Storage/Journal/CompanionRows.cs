using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;
using Cavra.Actors.Storage.Rows;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Storage.Journal;

/// <summary>Idempotency key rows. The response is not stored; it is rebuilt from the session's state after the recorded event.</summary>
internal sealed class IdempotencyKeyRowSet : SqlRowSet<PendingCommit>
{
    internal IdempotencyKeyRowSet()
    {
        AddBigintColumn("session_id", p => p.Commit.Session.Value);
        AddTextColumn("tenant_id", p => p.Commit.Tenant.Value);
        AddTextColumn("key", p => p.Commit.Idempotency!.Key);
        AddTextColumn("route", p => p.Commit.Idempotency!.Route);
        AddTextColumn("body_digest", p => p.Commit.Idempotency!.BodyDigest);
        AddIntegerColumn("status", p => p.Commit.IdempotentStatus);
        AddBigintColumn("event_id", p => p.NewSeq);
        AddTimestampColumn("created_at", p => p.Commit.Row.UpdatedAt);
    }
}

/// <summary>Audit rows that are committed atomically with their session's append (invariant I8).</summary>
internal sealed class AuditRowSet : SqlRowSet<(long Session, AuditEntry Entry)>
{
    internal AuditRowSet()
    {
        AddBigintColumn("session_id", r => r.Session);
        AddTimestampColumn("at", r => r.Entry.At);
        AddTextColumn("actor", r => r.Entry.Actor);
        AddTextColumn("action", r => r.Entry.Action);
        AddTextColumn("object", r => r.Entry.Object);
        AddTextColumn("outcome", r => r.Entry.Outcome);
        AddTextColumn("ip", r => r.Entry.Ip);
        AddTextColumn("trace_id", r => r.Entry.TraceId);
        AddTextColumn("detail", r => r.Entry.Detail);
    }
}

/// <summary>Rows of the credential ledger, which are committed with the events that announce them.</summary>
internal sealed class LeaseRowSet : SqlRowSet<(long Session, LeaseRow Row)>
{
    internal LeaseRowSet()
    {
        AddBigintColumn("session_id", r => r.Session);
        AddTextColumn("lease_id", r => r.Row.Lease.LeaseId);
        AddTextColumn("credential_id", r => r.Row.Lease.CredentialId);
        AddBigintColumn("credential_version", r => r.Row.Lease.VersionToRecord);
        AddIntegerColumn("step_number", r => r.Row.Lease.StepNumber);
        AddIntegerColumn("attempt", r => r.Row.Lease.Attempt);
        AddBooleanColumn("is_rollback", r => r.Row.Lease.IsRollback);
        AddTextColumn("assignment_id", r => r.Row.Lease.AssignmentId.Value);
        AddTextColumn("worker_id", r => r.Row.Worker.Value);
        AddIntegerColumn("ttl_s", r => r.Row.Lease.TtlS);
        AddTimestampColumn("at", r => r.Row.At);
    }
}

/// <summary>Outbox rows for notifications, which are sent only if the append commits.</summary>
internal sealed class OutboxRowSet : SqlRowSet<(long Session, OutboxRow Row, string Connector, DateTimeOffset At)>
{
    internal OutboxRowSet()
    {
        AddBigintColumn("session_id", r => r.Session);
        AddTextColumn("key", r => r.Row.Key);
        AddTextColumn("event_type", r => r.Row.EventType);
        AddTextColumn("connector", r => r.Connector);
        AddTextColumn("payload", r => r.Row.PayloadJson);
        AddTimestampColumn("created_at", r => r.At);
    }
}

/// <summary>Rows for plans that this process has not yet stored in the database.</summary>
internal sealed class PlanRowSet : SqlRowSet<(string Tenant, string Digest, byte[] Json)>
{
    internal PlanRowSet()
    {
        AddTextColumn("tenant_id", r => r.Tenant);
        AddTextColumn("plan_digest", r => r.Digest);
        AddBytesColumn("plan", r => r.Json);
    }
}

/// <summary>Rows for the steps of newly stored plans, using the same columns as <c>execution_steps</c>.</summary>
internal sealed class PlanStepRowSet : SqlRowSet<(string Tenant, string Digest, PlannedStep Step)>
{
    internal PlanStepRowSet()
    {
        AddTextColumn("tenant_id", r => r.Tenant);
        AddTextColumn("plan_digest", r => r.Digest);
        AddIntegerColumn("step_number", r => r.Step.Number);
        AddTextColumn("name", r => r.Step.Name);
        AddTextColumn("phase", r => WireNames<StepPhase>.GetName(r.Step.Phase));
        AddTextColumn("sandbox_profile", r => r.Step.SandboxProfile);
        AddTextColumn("blast_radius", r => WireNames<BlastRadius>.GetName(r.Step.BlastRadius));
        AddTextColumn("approval_policy", r => r.Step.ApprovalPolicy);
        AddTextColumn("command_payload", r => StepPayloadSerializer.SerializeCommand(r.Step));
        AddTextColumn("rollback_payload", r => StepPayloadSerializer.SerializeRollback(r.Step));
    }
}

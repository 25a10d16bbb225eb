using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Domain.Sessions.Views;

/// <summary>Builds the audit rows that are committed with a turn's events.</summary>
internal static class SessionAuditBuilder
{
    /// <summary>Builds the turn's audit entries: one if the state changed (invariant I8), and one for each worker assignment.</summary>
    /// <param name="action">The action that a user requested, or null if the turn was not caused by a user.</param>
    public static ImmutableArray<AuditEntry> BuildAuditEntries(
        Session after, string actor, DateTimeOffset now, string? traceId, string? action, IReadOnlyList<SessionEvent> events, string? ip = null)
    {
        StringBuilder? transitions = null;
        foreach (var sessionEvent in events)
        {
            if (sessionEvent is SessionAssigned) action ??= sessionEvent.Type;
            if (sessionEvent is not MovingEvent { To: { } newState } transition)
                continue;
            action ??= transition.Type;
            transitions ??= new StringBuilder(transition.From?.ToWireName() ?? "none");
            transitions.Append(" > ").Append(newState.ToWireName());
        }

        if (action is null) return [];
        var rows = ImmutableArray.Create(
            new AuditEntry(now, actor, after.Tenant, action, FormatAuditObject(after.Id), "ok", ip, traceId, transitions?.ToString()));
        foreach (var assigned in events.OfType<SessionAssigned>())
        {
            var worker = $"worker {assigned.WorkerId}";
            // Audit queries find a worker's sessions by this action, so always write an entry with it.
            rows = action == assigned.Type
                ? [rows[0] with { Detail = transitions is null ? worker : $"{transitions}; {worker}" }]
                : rows.Add(new(now, assigned.CausedBy, after.Tenant, assigned.Type, FormatAuditObject(after.Id), "ok", null, traceId, worker));
        }

        return rows;
    }

    /// <summary>Creates the audit entry for a refused action.</summary>
    public static AuditEntry CreateRefusalAuditEntry(
        SessionId session,
        TenantId tenant,
        string actor,
        DateTimeOffset now,
        string? traceId,
        string action,
        string code,
        string? detail,
        string? ip = null
    ) => new(now, actor, tenant, action, FormatAuditObject(session), code, ip, traceId, detail);

    /// <summary>Returns the audit action name of an operator's command.</summary>
    public static string GetAuditAction(SessionCommand command) => command switch
    {
        CreateSession => "session.create",
        DecideStep { Approved: true } => "session.approve",
        DecideStep => "session.reject",
        GiveDirective directive => "session.directive." + directive.Directive.ToWireName(),
        PauseSession => "session.pause",
        AnswerStep => "session.answer",
        TakeOverLocks => "session.takeover",
        YieldLocks => "session.yield_locks",
        CancelSession => "session.cancel",
        RollBackSession { AcceptedConflictId: not null } => "session.rollback.restore_anyway",
        RollBackSession => "session.rollback",
        _ => "session.command",
    };

    private static string FormatAuditObject(SessionId session) => $"session:{session}";
}

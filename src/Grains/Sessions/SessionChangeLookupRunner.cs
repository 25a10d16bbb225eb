using Cavra.Actors.BreakGlass;
using Cavra.Actors.ChangeRecords;
using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Grains.Runbooks;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Sessions;
using Cavra.Actors.Targets;

namespace Cavra.Actors.Grains.Sessions;

/// <summary>Loads the facts that the check before a step asks for, such as the ticket's change record, and lets the session continue.</summary>
internal sealed class SessionChangeLookupRunner(
    SessionContext context, StoredSession stored, SessionTargetLocks targets, IChangeRecordReader records)
{
    /// <summary>
    /// Returns whether the session is waiting for a lookup, or was waiting for one under a policy that has since been
    /// replaced.
    /// </summary>
    public bool IsLookupDue(Session session)
    {
        var decisionContext = stored.CreateDecisionContext("system");
        return StepCheckRules.IsBetweenCommands(session, decisionContext.Now)
            && (session.TargetsWaitSince is null || StepCheckRules.NeedsChangeLookup(session, decisionContext));
    }

    /// <summary>Performs the lookup if needed and lets the session continue. Returns true if the session's state changed.</summary>
    public async ValueTask<bool> ContinueSessionAsync(Session session)
    {
        // Acquire the target locks first. That wait can be long, and the change record must be fresh.
        TargetReply? lockReply = null;
        if (session.TargetsWaitSince is not null && (lockReply = await targets.AcquireOrRecordHolderAsync(session)) is null) return false;
        ChangeLookup? lookup = null;
        var isNeeded = StepCheckRules.NeedsChangeLookup(session, stored.CreateDecisionContext("system"));
        if (isNeeded && !await context.TryApplyEffectAsync(async () => lookup = await LookUpAsync(session))) return false;
        SessionInput input = lockReply is null ? new SessionInput.TimePassed(null) : new SessionInput.TargetLocksChecked();
        if (await stored.TryCommitDecisionAsync(await targets.DecideWithLocksAsync(
            input, stored.CreateDecisionContext("system") with { Targets = lockReply, ChangeLookup = lookup }))) return true;
        // Schedule a retry: the policy may have changed during the lookup, and a session in this state has no deadline to trigger one.
        context.IsRetryDue = true;
        return false;
    }

    /// <summary>Creates the context in which a command is decided. Returns null if a lookup that it needs has failed.</summary>
    public async ValueTask<DecisionContext?> CreateCommandContextAsync(SessionCommand command)
    {
        var decisionContext = stored.CreateDecisionContext(command.Actor.Subject);
        if (stored.Current is not { } session || !RunControlRules.NeedsLookup(session, command, decisionContext)) return decisionContext;

        ChangeLookup? lookup = null;
        if (!await context.TryApplyEffectAsync(async () => lookup = await LookUpAsync(session))) return null;
        return stored.CreateDecisionContext(command.Actor.Subject) with { ChangeLookup = lookup };
    }

    private async Task<ChangeLookup> LookUpAsync(Session session)
    {
        var (tenant, plan) = (session.Tenant, session.Plan);
        var document = await context.Grains.GetGrain<IRunbookCatalog>(tenant.Value).GetRunbookAsync(plan.RunbookId, plan.RunbookVersion);
        var owner = document is null ? "" : CatalogEntry.FromDocument(document, out _) is { } entry ? entry.Runbook.Owner ?? "" : null;
        var breakGlassId = await context.Grains.GetGrain<IBreakGlass>(tenant.Value).FindActiveGrantIdAsync(session.TicketId);
        var record = stored.CreateDecisionContext("system").Policy is { ReadsChangeRecords: false } ? null
            : await records.FindFreshAsync(session.TicketId);
        return new(record, owner, breakGlassId);
    }
}

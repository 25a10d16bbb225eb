using Cavra.Actors.BreakGlass;
using Cavra.Actors.ChangeRecords;
using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Grains.Runbooks;
using Cavra.Actors.Hosts;
using Cavra.Actors.Registries;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Targets;

namespace Cavra.Actors.Grains.Sessions;

/// <summary>
/// Looks up the ticket's change record immediately before a session's first mutating step, and passes it to the state machine.
/// </summary>
internal sealed class SessionChangeCheck(
    SessionContext context, StoredSession stored, SessionTargetLocks targets, IChangeRecords? records, IRegistryDirectory<InventoryHost>? hosts)
{
    /// <summary>
    /// Returns whether the session is waiting for a change record lookup, or was waiting for one under a policy that has since been
    /// replaced.
    /// </summary>
    public bool IsDue(Session session)
    {
        var now = stored.Now("system");
        return SessionMachine.IsBetweenCommands(session, now.Now)
            && (session.TargetsWaitSince is null || SessionMachine.NeedsChangeLookup(session, now));
    }

    /// <summary>Performs the lookup if needed and lets the session continue. Returns true if the session's state changed.</summary>
    public async ValueTask<bool> ContinueAsync(Session session)
    {
        // Acquire the target locks first. That wait can be long, and the change record must be fresh.
        TargetReply? taken = null;
        if (session.TargetsWaitSince is not null && (taken = await targets.Ask(session)) is not { Taken: true }) return false;
        ChangeLookup? lookup = null;
        var isNeeded = SessionMachine.NeedsChangeLookup(session, stored.Now("system"));
        if (isNeeded && !await context.Attempt(async () => lookup = await LookUpAsync(session))) return false;
        SessionInput input = taken is null ? new SessionInput.TimePassed(null) : new SessionInput.TargetsSeen();
        if (await stored.Commit(await targets.Decide(input, stored.Now("system") with { Targets = taken, ChangeLookup = lookup }))) return true;
        // Schedule a retry: the policy may have changed during the lookup, and a session in this state has no deadline to trigger one.
        context.RetryDue = true;
        return false;
    }

    private async Task<ChangeLookup> LookUpAsync(Session session)
    {
        var (tenant, plan) = (session.Tenant, session.Plan);
        var document = await context.Grains.GetGrain<IRunbookCatalog>(tenant.Value).Get(plan.RunbookId, plan.RunbookVersion);
        var owner = document is null ? "" : CatalogEntry.Read(document, out _) is { } entry ? entry.Runbook.Owner ?? "" : null;
        var glass = await context.Grains.GetGrain<IBreakGlass>(tenant.Value).ActiveFor(session.TicketId);
        var record = records is null ? new ChangeAnswer(null, "no connector has `changes` enabled") : await records.FindFreshAsync(session.TicketId);
        return new(record, owner, hosts?.Of(tenant) ?? ImmutableDictionary<string, InventoryHost>.Empty, glass);
    }
}

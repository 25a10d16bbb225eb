using Cavra.Actors.BreakGlass;
using Cavra.Actors.Domain.BreakGlass;
using Cavra.Actors.Identity;
using Cavra.Actors.Journal;
using Cavra.Actors.Queries;
using Cavra.Actors.Wire;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Grains.BreakGlass;

/// <summary>
/// Hosts a tenant's break-glass requests. For each command, <see cref="BreakGlassMachine"/> decides, and the row, audit entry and outbox
/// messages are stored in one transaction before the grain updates its state and replies. A durable reminder expires requests.
/// </summary>
[GrainType("breakglass")]
internal sealed partial class BreakGlassGrain(IBreakGlassStore store, IAuditLog audit, TimeProvider time, ILogger<BreakGlassGrain> log)
    : Grain,
        IBreakGlass,
        IRemindable
{
    private const string ReminderName = "break-glass";
    private static readonly TimeSpan ReminderPeriod = TimeSpan.FromMinutes(1);

    private ImmutableDictionary<string, BreakGlassItem> _items = ImmutableDictionary.Create<string, BreakGlassItem>(StringComparer.Ordinal);
    private ImmutableDictionary<string, long> _versions = ImmutableDictionary.Create<string, long>(StringComparer.Ordinal);

    private TenantId Tenant => new(this.GetPrimaryKeyString());

    public override async Task OnActivateAsync(CancellationToken cancellationToken)
    {
        foreach (var row in await store.Open(Tenant)) Keep(row.Item, row.Version);
    }

    public async Task<BreakGlassReply> Ask(Actor actor, string id, string ticketId, string reason, int hours, string? traceId)
    {
        await Fetch(id);
        return await Execute(id, now => new BreakGlassCommand.Ask(id, actor, ticketId, reason, hours, now), actor, "break_glass.request", traceId);
    }

    public async Task<BreakGlassReply> Confirm(Actor actor, string id, string? traceId)
    {
        await Fetch(id);
        return await Execute(id, now => new BreakGlassCommand.Confirm(id, actor, now), actor, "break_glass.confirm", traceId);
    }

    public async Task<BreakGlassReply> Review(Actor actor, string id, string notes, string? traceId)
    {
        await Fetch(id);
        return await Execute(id, now => new BreakGlassCommand.Review(id, actor, notes, now), actor, "break_glass.review", traceId);
    }

    public async Task<BreakGlassReply> Declare(
        Actor actor, SessionId session, string ticketId, string reason, ImmutableArray<string> notAsked, string? traceId)
    {
        var id = BreakGlassMachine.IdOf(session);
        return await Execute(
            id, now => new BreakGlassCommand.Declare(id, actor, session, ticketId, reason, notAsked, now), actor, "emergency.declare", traceId);
    }

    public async Task<BreakGlassReply> Withdraw(Actor actor, SessionId session, string? traceId)
    {
        var id = BreakGlassMachine.IdOf(session);
        await Fetch(id);
        return await Execute(id, now => new BreakGlassCommand.Withdraw(id, now), actor, "emergency.withdraw", traceId);
    }

    public Task<string?> ActiveFor(string? ticketId)
    {
        var now = Now();
        return Task.FromResult(
            _items.Values.FirstOrDefault(i => (ticketId is null || i.TicketId == ticketId) && i.At(now).State == BreakGlassState.Active)?.BreakGlassId
        );
    }

    public async Task ReceiveReminder(string reminderName, TickStatus status)
    {
        foreach (var id in _items.Keys.Order(StringComparer.Ordinal).ToArray())
            await Execute(id, now => new BreakGlassCommand.Tick(id, now), Actor.System(Tenant), "break_glass.tick", null);
        await KeepReminder();
    }

    /// <summary>
    /// Loads a request from the store if it is not in memory. Closed requests are not loaded on activation, but commands for them still
    /// need the correct response.
    /// </summary>
    private async Task Fetch(string id)
    {
        if (!_items.ContainsKey(id) && await store.Load(Tenant, id) is { } row) Keep(row.Item, row.Version);
    }

    private async Task<BreakGlassReply> Execute(
        string id,
        Func<DateTimeOffset, BreakGlassCommand> command,
        Actor actor,
        string action,
        string? traceId
    )
    {
        var now = Now();
        var decision = BreakGlassMachine.Decide(_items, command(now));
        if (decision.Refusal is { } refusal)
        {
            await audit.Write(
                new AuditEntry(now, actor.Subject, Tenant, action, $"break_glass:{id}", refusal.Code, actor.Ip, traceId, refusal.Detail),
                CancellationToken.None
            );
            return new(_items.GetValueOrDefault(id)?.At(now), refusal);
        }

        if (decision is not { Change: { } change, After: { } after }) return new(decision.After);
        var version = _versions.GetValueOrDefault(id) + 1;
        var row = new AuditEntry(
            now,
            actor.Subject,
            Tenant,
            BreakGlassNotices.Action(change),
            $"break_glass:{id}",
            "ok",
            actor.Ip,
            traceId,
            BreakGlassNotices.Detail(after, change)
        );
        var outcome = await store.Save(new(after, version), [row], BreakGlassNotices.Outbox(after, change));
        if (outcome != AppendOutcome.Committed)
        {
            // The write may or may not have committed. Deactivate so that the next activation reloads the row.
            LogNotSaved(id, outcome);
            DeactivateOnIdle();
            return new(null, Refusal.Of(ApiError.Unavailable, "Could not save the break-glass request. Try again."));
        }

        Keep(after, version);
        if (change != BreakGlassChange.ReviewOverdue) await KeepReminder();
        return new(after);
    }

    private void Keep(BreakGlassItem item, long version)
    {
        _items = _items.SetItem(item.BreakGlassId, item);
        _versions = _versions.SetItem(item.BreakGlassId, version);
    }

    /// <summary>
    /// Sets the single reminder to the earliest deadline. A late or lost tick is harmless because every query checks deadlines against the
    /// current time.
    /// </summary>
    private async Task KeepReminder()
    {
        try
        {
            var next = _items.Values.Select(BreakGlassMachine.NextDeadline).Where(d => d is not null).Min();
            if (next is { } due)
            {
                var wait = due - Now();
                await this.RegisterOrUpdateReminder(ReminderName, wait > TimeSpan.FromSeconds(1) ? wait : TimeSpan.FromSeconds(1), ReminderPeriod);
            }
            else if (await this.GetReminder(ReminderName) is { } reminder)
            {
                await this.UnregisterReminder(reminder);
            }
        }
        catch (Exception e)
        {
            LogReminderFailed(e, Tenant.Value);
        }
    }

    private DateTimeOffset Now()
    {
        var now = time.GetUtcNow();
        return new DateTimeOffset(now.UtcTicks - (now.UtcTicks % TimeSpan.TicksPerMillisecond), TimeSpan.Zero);
    }

    [LoggerMessage(2241, LogLevel.Warning, "Break-glass request {Id}: save failed with outcome {Outcome}")]
    private partial void LogNotSaved(string id, AppendOutcome outcome);

    [LoggerMessage(2242, LogLevel.Warning, "Tenant {TenantId}: could not update the break-glass reminder")]
    private partial void LogReminderFailed(Exception error, string tenantId);
}

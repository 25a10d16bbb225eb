using Cavra.Actors.Application.Accounts;
using Cavra.Actors.Application.Approvals;
using Cavra.Actors.BreakGlass;
using Cavra.Actors.Domain.BreakGlass;
using Cavra.Actors.Identity;
using Cavra.Actors.Journal;
using Cavra.Actors.Queries;
using Cavra.Actors.Subjects;
using Cavra.Actors.Wire;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Grains.BreakGlass;

/// <summary>
/// Hosts a tenant's break-glass requests. For each command, <see cref="BreakGlassMachine"/> decides, and the row, audit entry and outbox
/// messages are stored in one transaction before the grain updates its state and replies. A durable reminder expires requests.
/// </summary>
[GrainType("breakglass")]
internal sealed partial class BreakGlassGrain(
    IBreakGlassStore store, IAuditLog audit, TimeProvider time, ILogger<BreakGlassGrain> log,
    DeciderDirectory? deciders = null, IRemovedSubjects? removals = null)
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
        foreach (var row in await store.ListOpenItemsAsync(Tenant)) CacheItem(row.Item, row.Version);
    }

    public async Task<BreakGlassReply> RequestGrantAsync(Actor actor, string id, string ticketId, string reason, int hours, string? traceId)
    {
        await EnsureLoadedAsync(id);
        return await ExecuteCommandAsync(
            id, now => new BreakGlassCommand.RequestAccess(id, actor, ticketId, reason, hours, now), actor, "break_glass.request", traceId);
    }

    public async Task<BreakGlassReply> ConfirmGrantAsync(Actor actor, string id, string? traceId)
    {
        await EnsureLoadedAsync(id);
        await EndForRemovedAdminsAsync();
        return await ExecuteCommandAsync(id, now => new BreakGlassCommand.Confirm(id, actor, now), actor, "break_glass.confirm", traceId);
    }

    public async Task<BreakGlassReply> DeclineGrantAsync(Actor actor, string id, string? traceId)
    {
        await EnsureLoadedAsync(id);
        return await ExecuteCommandAsync(id, now => new BreakGlassCommand.Decline(id, actor, now), actor, "break_glass.decline", traceId);
    }

    public async Task<BreakGlassReply> ReviewGrantAsync(Actor actor, string id, string notes, string? traceId)
    {
        await EnsureLoadedAsync(id);
        return await ExecuteCommandAsync(id, now => new BreakGlassCommand.Review(id, actor, notes, now), actor, "break_glass.review", traceId);
    }

    public async Task<BreakGlassReply> DeclareEmergencyChangeAsync(
        Actor actor, SessionId session, string ticketId, string reason, ImmutableArray<string> bypassedApprovers, string? traceId)
    {
        var id = BreakGlassMachine.GetEmergencyId(session);
        return await ExecuteCommandAsync(
            id, now => new BreakGlassCommand.Declare(id, actor, session, ticketId, reason, bypassedApprovers, now), actor,
            "emergency.declare", traceId);
    }

    public Task<BreakGlassReply> IssueLoginAsync(Actor person, string id, string reason, int hours, string? traceId) => ExecuteCommandAsync(
        id, now => new BreakGlassCommand.IssueLogin(id, person, reason, hours, now), Actor.ForSystem(Tenant) with { Ip = person.Ip },
        "break_glass.login", traceId);

    public async Task<BreakGlassReply> WithdrawEmergencyChangeAsync(Actor actor, SessionId session, string? traceId)
    {
        var id = BreakGlassMachine.GetEmergencyId(session);
        await EnsureLoadedAsync(id);
        return await ExecuteCommandAsync(id, now => new BreakGlassCommand.Withdraw(id, now), actor, "emergency.withdraw", traceId);
    }

    public async Task<ImmutableArray<string>> EndForRemovedAdminsAsync()
    {
        var open = ListGrants().Where(item => item.State is BreakGlassState.Requested or BreakGlassState.Active).ToList();
        if (removals is null || open.Count == 0) return [];
        await removals.RefreshAsync(CancellationToken.None);
        var ids = open.Where(HasRemovedAdmin).Select(item => item.BreakGlassId).ToImmutableArray();
        foreach (var id in ids)
        {
            var reply = await ExecuteCommandAsync(id, now => new BreakGlassCommand.End(id, now), Actor.ForSystem(Tenant), "break_glass.expire", null);
            if (reply.Refusal is { } refusal) throw new StoreUnavailableException(refusal.Detail);
        }

        return ids;
    }

    public Task<string?> FindActiveGrantIdAsync(string? ticketId)
    {
        var active = ListGrants().Where(item => item.State == BreakGlassState.Active && !HasRemovedAdmin(item));
        return Task.FromResult(active.FirstOrDefault(item => ticketId is null || item.TicketId == ticketId)?.BreakGlassId);
    }

    public async Task ReceiveReminder(string reminderName, TickStatus status)
    {
        foreach (var id in _items.Keys.Order(StringComparer.Ordinal).ToArray())
            await ExecuteCommandAsync(id, now => new BreakGlassCommand.Tick(id, now), Actor.ForSystem(Tenant), "break_glass.tick", null);
        await UpdateReminderAsync();
    }

    /// <summary>
    /// Loads a request from the store if it is not in memory. Closed requests are not loaded on activation, but commands for them still
    /// need the correct response.
    /// </summary>
    private async Task EnsureLoadedAsync(string id)
    {
        if (!_items.ContainsKey(id) && await store.LoadItemAsync(Tenant, id) is { } row) CacheItem(row.Item, row.Version);
    }

    private async Task<BreakGlassReply> ExecuteCommandAsync(
        string id,
        Func<DateTimeOffset, BreakGlassCommand> createCommand,
        Actor actor,
        string action,
        string? traceId
    )
    {
        var now = GetTruncatedUtcNow();
        var decision = BreakGlassMachine.HandleCommand(_items, createCommand(now) with { HasReviewer = HasReviewer });
        if (decision.Refusal is { } refusal)
        {
            await audit.WriteEntryAsync(
                new AuditEntry(now, actor.Subject, Tenant, action, $"break_glass:{id}", refusal.Code, actor.Ip, traceId, refusal.Detail),
                CancellationToken.None
            );
            return new(_items.GetValueOrDefault(id)?.ExpireIfDue(now), refusal);
        }

        if (decision is not { Change: { } change, UpdatedItem: { } updated })
            return new(decision.UpdatedItem);
        var version = _versions.GetValueOrDefault(id) + 1;
        var auditEntry = new AuditEntry(
            now,
            actor.Subject,
            Tenant,
            BreakGlassProjection.GetAuditAction(change),
            $"break_glass:{id}",
            "ok",
            actor.Ip,
            traceId,
            BreakGlassProjection.FormatAuditDetail(updated, change)
        );
        var outbox = BreakGlassProjection.BuildOutboxRows(updated, change);
        var outcome = await store.SaveItemAsync(new(updated, version), [auditEntry], outbox);
        if (outcome != AppendOutcome.Committed)
        {
            // The write may or may not have committed. Deactivate so that the next activation reloads the row.
            LogSaveFailed(id, outcome);
            DeactivateOnIdle();
            return new(null, Refusal.Create(ApiError.Unavailable, "Could not save the break-glass request. Try again."));
        }

        CacheItem(updated, version);
        if (change != BreakGlassChange.ReviewOverdue) await UpdateReminderAsync();
        return new(updated);
    }

    private IEnumerable<BreakGlassItem> ListGrants()
    {
        var now = GetTruncatedUtcNow();
        return _items.Values.Where(item => !item.IsLogin).Select(item => item.ExpireIfDue(now));
    }

    private bool HasRemovedAdmin(BreakGlassItem item) =>
        removals?.DescribeRemoval(Tenant, item.RequestedBy, item.RequestedByOwner) is not null
        || (item.ConfirmedBy is { } second && removals?.DescribeRemoval(Tenant, second, item.ConfirmedByOwner) is not null);

    private bool HasReviewer(BreakGlassItem item) =>
        deciders?.HasOther(Tenant, Roles.Auditor, item.RequestedByOwner ?? item.RequestedBy, item.ConfirmedByOwner ?? item.ConfirmedBy) != false;

    private void CacheItem(BreakGlassItem item, long version)
    {
        _items = _items.SetItem(item.BreakGlassId, item);
        _versions = _versions.SetItem(item.BreakGlassId, version);
    }

    /// <summary>
    /// Sets the single reminder to the earliest deadline. A late or lost tick is harmless because every query checks deadlines against the
    /// current time.
    /// </summary>
    private async Task UpdateReminderAsync()
    {
        try
        {
            var nextDeadline = _items.Values.Select(BreakGlassMachine.GetNextDeadline).Where(d => d is not null).Min();
            if (nextDeadline is { } due)
            {
                var delay = due - GetTruncatedUtcNow();
                await this.RegisterOrUpdateReminder(ReminderName, delay > TimeSpan.FromSeconds(1) ? delay : TimeSpan.FromSeconds(1), ReminderPeriod);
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

    private DateTimeOffset GetTruncatedUtcNow()
    {
        var now = time.GetUtcNow();
        return new DateTimeOffset(now.UtcTicks - (now.UtcTicks % TimeSpan.TicksPerMillisecond), TimeSpan.Zero);
    }

    [LoggerMessage(2241, LogLevel.Warning, "Break-glass request {Id}: save failed with outcome {Outcome}")]
    private partial void LogSaveFailed(string id, AppendOutcome outcome);

    [LoggerMessage(2242, LogLevel.Warning, "Tenant {TenantId}: could not update the break-glass reminder")]
    private partial void LogReminderFailed(Exception error, string tenantId);
}

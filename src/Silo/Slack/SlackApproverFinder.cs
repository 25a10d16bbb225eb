using System.Collections.Concurrent;
using Cavra.Actors.Application.People;
using Cavra.Actors.Application.Teams;
using Cavra.Actors.Approvals;
using Cavra.Actors.Identity;
using Cavra.Actors.Notifications;
using Cavra.Actors.Notifications.Settings;
using Cavra.Actors.Notifications.Slack;
using Cavra.Actors.Registries;
using Cavra.Actors.Runbooks.Approvals;
using Cavra.Actors.Subjects;

namespace Cavra.Actors.Silo.Slack;

/// <summary>Finds the people to mention. A match by email address gives a mention, and never a vote.</summary>
internal sealed class SlackApproverFinder(
    ISubjectDirectory subjects, RunAuthorizer access, IRegistryDirectory<BuiltInUser> users, ISlackStore store, SlackApiClient client,
    TimeProvider time)
{
    private const int MaxLookups = 20;
    private const int MaxCachedAddresses = 10_000;

    // Each rendering of a message needs the same addresses, including those that Slack does not know.
    private static readonly TimeSpan CacheLifetime = TimeSpan.FromHours(1);

    private readonly ConcurrentDictionary<(TenantId, string Channel, string Address), (string? Id, DateTimeOffset Until)> _idsByAddress = new();

    public async Task<(string Person, string? SlackId)[]> ListAsync(
        TenantId tenant, NotificationProviderSettings app, ApprovalItem item, CancellationToken cancellationToken)
    {
        var permissions = await access.LoadAsync(tenant, [item.SessionId], cancellationToken);
        var approvers = permissions.FilterApprovers(subjects.GetSubjects(tenant), item.SessionId)
            .RemoveAll(person => users.HasInvitedAlone(tenant, person.Person, item.RequestedByOwner ?? item.RequestedBy));
        var linked = (await store.ListLinksAsync(tenant)).Where(link => link.User.Host == app.Url.Authority)
            .ToDictionary(link => link.Person, link => link.User.Id, StringComparer.Ordinal);
        var people = ApprovalEligibilityEvaluator.GetEligibleVoters(item, approvers).Order(StringComparer.Ordinal);
        return await Task.WhenAll(people.OrderByDescending(linked.ContainsKey).Take(MaxLookups).Select(async person =>
            (person, linked.GetValueOrDefault(person) ?? await LookUpAsync(tenant, app, person, cancellationToken))));
    }

    private async Task<string?> LookUpAsync(TenantId tenant, NotificationProviderSettings app, string person, CancellationToken cancellationToken)
    {
        if (!person.Contains('@', StringComparison.Ordinal)) return null;
        if (_idsByAddress.TryGetValue((tenant, app.Name, person), out var cached) && cached.Until > time.GetUtcNow()) return cached.Id;
        var reply = await client.CallAsync(app, "users.lookupByEmail", new() { ["email"] = person }, cancellationToken);
        if (reply.Outcome.MayRetry) return null;
        var id = reply.Body.ReadText("user", "id") is { Length: > 0 } found ? found : null;
        if (_idsByAddress.Count >= MaxCachedAddresses) _idsByAddress.Clear();
        _idsByAddress[(tenant, app.Name, person)] = (id, time.GetUtcNow() + CacheLifetime);
        return id;
    }
}

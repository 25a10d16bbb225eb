using Cavra.Actors.Credentials;
using Cavra.Actors.Hosts;
using Cavra.Actors.Identity;
using Cavra.Actors.Investigations;
using Cavra.Actors.Queries;
using Cavra.Actors.Registries;
using Cavra.Actors.Runbooks.StepConnectors.Ssh;

namespace Cavra.Actors.Application.Hosts;

/// <summary>Decides whether a worker may keep its shared SSH logins open (docs/adr/0039).</summary>
public sealed class SharedLoginAuthorizer(
    IInvestigationStore investigations,
    IRegistryDirectory<InventoryHost> hosts,
    IRegistryDirectory<ImmutableArray<Credential>> credentials,
    TimeProvider time)
{
    /// <summary>How long a heartbeat waits for the host and credential caches to reload.</summary>
    internal static readonly TimeSpan RefreshTimeout = TimeSpan.FromSeconds(1);

    private readonly OpenInvestigationFinder _finder = new(investigations, time);

    /// <summary>Returns the IDs of the logins whose investigation is still open and whose host and credentials have not changed.</summary>
    /// <param name="workerTenants">The tenants that the worker serves; empty for all tenants.</param>
    public async Task<ImmutableArray<int>> ConfirmLoginsAsync(ImmutableArray<SharedLoginReport> logins, ImmutableArray<TenantId> workerTenants)
    {
        var candidates = FindUnchangedLogins(logins, workerTenants);
        if (candidates.Count < logins.Length)
        {
            // A login can be newer than this server's caches if its host or credential was just saved through another server.
            await RefreshCachesAsync();
            candidates = FindUnchangedLogins(logins, workerTenants);
        }

        var open = await _finder.FindOpenAsync(candidates.Select(candidate => candidate.Investigation));
        return [.. candidates.Where(candidate => open.Contains(candidate.Investigation)).Select(candidate => candidate.LoginId)];
    }

    private async Task RefreshCachesAsync()
    {
        using var timeout = new CancellationTokenSource(RefreshTimeout, time);
        try
        {
            await Task.WhenAll(hosts.RefreshAsync(timeout.Token), credentials.RefreshAsync(timeout.Token)).WaitAsync(timeout.Token);
        }
        catch (Exception error) when (error is StoreUnavailableException or OperationCanceledException)
        {
            // Logins that do not match the cached data are closed, and their next commands log in again.
        }
    }

    private List<(int LoginId, (TenantId, SessionId) Investigation)> FindUnchangedLogins(
        ImmutableArray<SharedLoginReport> logins, ImmutableArray<TenantId> workerTenants)
    {
        var candidates = new List<(int LoginId, (TenantId, SessionId) Investigation)>();
        foreach (var login in logins)
        {
            var tokens = login.SharingTokens.Select(LoginSharingToken.Parse).ToList();
            if (tokens is [{ } first, ..] && (workerTenants.IsDefaultOrEmpty || workerTenants.Contains(first.Tenant))
                && tokens.TrueForAll(token => token?.Tenant == first.Tenant && HasCurrentCredential(token))
                && SshHostDigest.ForInventoryHost(login.Host, hosts.GetItems(first.Tenant), first.Environment) == login.HostDigest)
                candidates.Add((login.LoginId, (first.Tenant, first.Investigation)));
        }

        return candidates;
    }

    private bool HasCurrentCredential(LoginSharingToken token) =>
        credentials.GetItems(token.Tenant).TryGetValue(token.CredentialId, out var values)
        && values.Any(value => value.Scope == token.Environment && value.Version == token.CredentialVersion);
}

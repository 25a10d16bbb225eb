using Cavra.Actors.Application.Hosts;
using Cavra.Actors.Credentials;
using Cavra.Actors.Hosts;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Hosts.Connections;

namespace Cavra.Actors.Cluster;

/// <summary>Passes the server's sharing tokens to the worker code that derives the key of a shared SSH login. See docs/adr/0039.</summary>
[Trait("Tier", "Fast")]
public sealed class LoginSharingTokenTests
{
    private static readonly PlannedHost Host = new()
    {
        Name = "web-1",
        Address = "web-1.invalid",
        User = "deploy",
        KeyCredential = "cred-key",
        HostKeys = ["ssh-ed25519 AAAA"],
    };

    [Fact]
    public async Task LoginKey_OnlyTenantDiffers_IsDifferent()
    {
        await using var pool = new SharedLoginPool(TimeProvider.System);

        GetLoginKey(pool, "demo", session: 2).ShouldBe(GetLoginKey(pool, "demo", session: 3));
        GetLoginKey(pool, "demo", session: 2).ShouldNotBe(GetLoginKey(pool, "other", session: 2));
    }

    // Real tenants never have the same investigation ID, but isolation must not depend on that.
    private static string GetLoginKey(SharedLoginPool pool, string tenant, long session)
    {
        var lease = new CredentialLease
        {
            Tenant = new(tenant),
            LeaseId = $"lease-{session}",
            CredentialId = Host.KeyCredential,
            CredentialVersion = 1,
            Source = CredentialSource.Local,
            SessionId = new(session),
            StepNumber = 1,
            Attempt = 1,
            IsRollback = false,
            AssignmentId = new($"assignment-{session}"),
            WorkerId = new("worker-a"),
            State = LeaseState.Leased,
            TtlS = 300,
            GrantedAt = default,
            ExpiresAt = default,
        };
        var token = LoginSharingToken.ForLease(lease, TargetEnvironment.Dev, investigation: new(1), requester: "olga");
        var tokens = ImmutableDictionary<string, string>.Empty.Add(lease.CredentialId, token.ToString());
        return new LoginSharingGrant(pool, lease.SessionId, tokens, LeasedAt: 0, SharedLoginReport.MaxLifetime)
            .CreateRequest([Host], Host.Name, demand: null).ShouldNotBeNull().Key;
    }
}

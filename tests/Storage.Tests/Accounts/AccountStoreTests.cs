using Cavra.Actors.Accounts;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;
using Npgsql;

namespace Cavra.Actors.Storage.Tests.Accounts;

/// <summary>Tests storage of service accounts: revision checks, and the session starts that their budgets limit.</summary>
public sealed class AccountStoreTests(StorageFixture fixture) : IClassFixture<StorageFixture>
{
    private static readonly DateTimeOffset Noon = new(2026, 1, 2, 12, 0, 0, TimeSpan.Zero);

    private IAccountStore Store => fixture.Storage.Accounts;

    [Fact]
    public async Task LoadRegistry_SavedAccount_RoundTripsAllFields()
    {
        var account = CreateAccount("fields", "ci") with
        {
            Team = "payments",
            Runbooks = ["rb-a", "rb-b-*"],
            Environments = [TargetEnvironment.Dev, TargetEnvironment.Prod],
            ExpiresAt = Noon.AddDays(1),
            Enabled = false,
            DisabledReason = "why",
            StartsPerDay = 3,
            StartsPerHostPerDay = 2,
            Tokens = [CreateToken("a"), CreateToken("b") with { RevokedAt = Noon, RevokedBy = "ada" }],
            CreatedBy = "ada",
        };

        (await Store.SaveAsync(new(account.Tenant, 0) { Saved = [account] })).ShouldBeTrue();

        var registry = await Store.LoadRegistryAsync(account.Tenant, default);
        registry.Revision.ShouldBe(1);
        var loaded = registry.Items["ci"];
        loaded.Tokens.ShouldBe(account.Tokens);
        loaded.Runbooks.ShouldBe(account.Runbooks);
        loaded.Environments.ShouldBe(account.Environments);
        loaded.Roles.ShouldBe(account.Roles);
        // Records compare collections by reference, so copy them over before comparing.
        var normalized =
            loaded with { Tokens = account.Tokens, Runbooks = account.Runbooks, Environments = account.Environments, Roles = account.Roles };
        normalized.ShouldBe(account);
    }

    [Fact]
    public async Task Save_StaleRevision_ChangesNothing()
    {
        var tenant = new TenantId("fence");
        await Store.SaveAsync(new(tenant, 0) { Saved = [CreateAccount("fence", "a") with { Tokens = [CreateToken("f1")] }] });
        var entry = new AuditEntry(Noon, "ada", tenant, "account.remove", "a", "ok", null, null);

        (await Store.SaveAsync(new(tenant, 0) { Saved = [CreateAccount("fence", "b")], Removed = [CreateAccount("fence", "a")], Audit = [entry] })).ShouldBeFalse();
        (await Store.LoadRegistryAsync(tenant, default)).Items.Keys.ShouldBe(["a"]);
        (await fixture.Storage.Audit.ListEntriesAsync(tenant, 10, null, default)).Items.ShouldBeEmpty();

        (await Store.SaveAsync(new(tenant, 1) { Saved = [CreateAccount("fence", "b")], Removed = [CreateAccount("fence", "a")], Audit = [entry] })).ShouldBeTrue();
        (await Store.LoadRegistryAsync(tenant, default)).Items.Keys.ShouldBe(["b"]);
        (await fixture.Storage.Audit.ListEntriesAsync(tenant, 10, null, default)).Items.Length.ShouldBe(1);
        (await fixture.QueryScalarAsync("SELECT count(*) FROM account_tokens WHERE tenant_id = 'fence'")).ShouldBe(0L);
    }

    [Fact]
    public async Task Save_TokenRemoved_DeletesOnlyThatToken()
    {
        var tenant = new TenantId("tokens");
        var account = CreateAccount("tokens", "ci") with { Tokens = [CreateToken("t1"), CreateToken("t2")] };
        await Store.SaveAsync(new(tenant, 0) { Saved = [account] });
        await Store.SaveTokenLastUsedTimesAsync(new Dictionary<string, DateTimeOffset> { ["hash-t2"] = Noon, ["hash-unknown"] = Noon }, default);
        await Store.SaveTokenLastUsedTimesAsync(new Dictionary<string, DateTimeOffset> { ["hash-t2"] = Noon.AddMinutes(-1) }, default);

        await Store.SaveAsync(new(tenant, 1) { Saved = [account with { Tokens = [CreateToken("t3"), CreateToken("t2")] }] });

        var tokens = (await Store.LoadRegistryAsync(tenant, default)).Items["ci"].Tokens;
        tokens.Select(t => (t.Id, t.Hash, t.LastUsedAt)).ShouldBe([("t3", "hash-t3", null), ("t2", "hash-t2", Noon)]);
        (await fixture.QueryScalarAsync("SELECT count(*) FROM account_tokens WHERE hash = 'hash-t1'")).ShouldBe(0L);
    }

    [Fact]
    public async Task SetAiAgentStop_AccountsSavedLater_StopPersists()
    {
        var tenant = new TenantId("stops");
        var (stop, entry) = (new AgentStop("loop", "ada", Noon), new AuditEntry(Noon, "ada", tenant, "account.agents", "agents", "ok", null, null));
        await Store.SetAiAgentStopAsync(null, entry);
        await Store.SetAiAgentStopAsync(stop, entry);

        (await Store.SaveAsync(new(tenant, 0) { Saved = [CreateAccount("stops", "a")] })).ShouldBeFalse("the stop is a change too");
        (await Store.SaveAsync(new(tenant, 1) { Saved = [CreateAccount("stops", "a")] })).ShouldBeTrue();
        (await Store.GetAiAgentStopsAsync(default))[tenant].ShouldBe(stop);

        await Store.SetAiAgentStopAsync(null, entry);
        (await Store.GetAiAgentStopsAsync(default)).ShouldNotContainKey(tenant);
        (await Store.GetRevisionsAsync(default))[tenant].ShouldBe(3);
        (await fixture.Storage.Audit.ListEntriesAsync(tenant, 10, null, default)).Items.Length.ShouldBe(2);
    }

    [Fact]
    public async Task ReserveSessionStart_BudgetExhausted_RefusesForOneDay()
    {
        var account = CreateAccount("starts", "ci") with { StartsPerDay = 3, StartsPerHostPerDay = 1 };
        await Store.SaveAsync(new(account.Tenant, 0) { Saved = [account] });

        var first = await Store.ReserveSessionStartAsync(account, ["web-1"], Noon);
        first.Id.ShouldNotBeNull();
        (await Store.ReserveSessionStartAsync(account, ["web-2", "web-1"], Noon.AddHours(1))).ShouldBe(new(null, "web-1", Noon.AddDays(1)));
        (await Store.ReserveSessionStartAsync(account, ["web-2"], Noon.AddHours(1))).Id.ShouldNotBeNull();
        (await Store.ReserveSessionStartAsync(account, [], Noon.AddHours(2))).Id.ShouldNotBeNull();
        (await Store.ReserveSessionStartAsync(account, [], Noon.AddHours(3))).ShouldBe(new(null, null, Noon.AddDays(1)));

        await Store.ReleaseSessionStartAsync(account.Tenant, first.Id!.Value);
        (await Store.ReserveSessionStartAsync(account, ["web-1"], Noon.AddHours(4))).Id.ShouldNotBeNull();
        (await Store.ReserveSessionStartAsync(account, ["web-3"], Noon.AddHours(24))).Id.ShouldBeNull();
        (await Store.ReserveSessionStartAsync(account, ["web-3"], Noon.AddHours(25))).Id.ShouldNotBeNull();
        (await Store.ReserveSessionStartAsync(account with { Name = "gone" }, [], Noon)).ShouldBe(new(null));
    }

    [Fact]
    public async Task ReserveSessionStart_ConcurrentServers_NeverExceedsBudget()
    {
        await using var other = await fixture.OpenStorageAsync();
        var account = CreateAccount("race", "ci") with { StartsPerDay = 10 };
        await Store.SaveAsync(new(account.Tenant, 0) { Saved = [account] });

        var starts = await Task.WhenAll(
            Enumerable.Range(0, 40)
                .Select(n => (n % 2 == 0 ? Store : other.Accounts).ReserveSessionStartAsync(account, ImmutableArray<string>.Empty, Noon)));

        starts.Count(s => s.Id is not null).ShouldBe(10);
    }

    [Theory]
    [InlineData("accounts")]
    [InlineData("account_tokens")]
    [InlineData("account_starts")]
    [InlineData("account_registries")]
    public async Task AccountTables_QueriedByAppRole_DenyAccess(string table) =>
        (await Should.ThrowAsync<PostgresException>(() => fixture.QueryScalarAsync($"SELECT count(*) FROM {table}", "cavra_app"))).SqlState
            .ShouldBe(PostgresErrorCodes.InsufficientPrivilege);

    private static ServiceAccount CreateAccount(string tenant, string name) =>
        new() { Tenant = new(tenant), Name = name, Kind = AccountKind.Account, Owner = "olga", Roles = ["operator"] };

    private static AccountToken CreateToken(string id) =>
        new() { Id = id, CreatedAt = Noon, CreatedBy = "ada", ExpiresAt = Noon.AddDays(90), Hash = "hash-" + id };
}

using Cavra.Actors.Credentials;
using Cavra.Actors.Credentials.Vault;
using Cavra.Actors.Sessions;
using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Postgres;
using Cavra.Actors.Testing.Vault;
using Cavra.Actors.WorkerAgent.Tests.Channel;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.WorkerAgent.Tests.Credentials;

/// <summary>Tests steps with credentials from a real Vault, whose database engine creates real PostgreSQL users.</summary>
public sealed partial class LeasedStepTests
{
    private const string WaitForGo = "while [ ! -e go ]; do sleep 0.05; done";
    private static readonly Poller Poller = new(StandIn.Generous, TimeSpan.FromMilliseconds(50));
    private static readonly CredentialUse DatabaseUse = new("cred-db", "PGPASSWORD", 300);
    private readonly string _role = "r" + Guid.NewGuid().ToString("N")[..7];
    private TestDatabase? _database;
    private string _secretIdFile = "";

    [RealVaultTheory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task Vault_GivesKvAndDatabaseCredentials_AndLogsEveryCallWithTheStep(int kvVersion)
    {
        await StartWithVaultAsync();
        await vault.PutKvAsync($"kv{kvVersion}", "app/db", "password", Secret, kvVersion);
        var earlier = vault.ReadAuditResponses().Count;
        Orchestrator.Grants = run => Of(run, Kv(run, "cred-kv") with { VaultMount = $"kv{kvVersion}" }, Database(run, "cred-db"));
        const string script = "cd /run/cavra/credentials; cat cred-kv; echo; cat cred-db.username; echo; cat cred-db; cp cred-db /work/copy; ";
        await Command(Step(script + "cd /work; touch copied; " + WaitForGo, new CredentialUse("cred-kv", null, 300), DatabaseUse));
        var (kv, database) = (await Orchestrator.NextNote(LeaseChange.Leased), await Orchestrator.NextNote(LeaseChange.Leased));
        await Orchestrator.Next<StepStartedFrame>();
        var user = (await ListUsersAsync()).Single();
        var password = await TakeCopiedPasswordAsync();
        OutsideOfTheStep(password).ShouldBeEmpty();

        await Go();
        (await Orchestrator.Next<StepResultFrame>()).Stdout!.TrimEnd().Split('\n').ShouldBe(["***", user, "***"]);

        (await Orchestrator.NextNote(LeaseChange.Revoked)).LeaseId.ShouldBe(kv.LeaseId);
        (await ListUsersAsync()).ShouldBeEmpty();
        var calls = vault.ReadAuditResponses().Skip(earlier).ToList();
        calls.ShouldAllBe(call => RealVault.GetCorrelationId(call)!.StartsWith("cavra run=1 step=1 attempt=1 ", StringComparison.Ordinal));
        foreach (var note in new[] { kv, database })
            RealVault.GetCorrelationId(calls.Single(call => (string?)call["request"]!["id"] == note.VaultRequestId))!
                .ShouldContain($" lease={note.LeaseId} worker=");
        await Stop();
        foreach (var planted in new[] { Secret, password, (await File.ReadAllTextAsync(_secretIdFile)).Trim() }) OnDisk(planted).ShouldBeEmpty();
    }

    [RealVaultFact]
    public async Task E09_ALeaseLongerThanFiveMinutes_IsRefusedAndGivenBack_AndTheLedgerGetsItsIds()
    {
        await StartWithVaultAsync(ttl: "301s");
        await Command(Step("echo ran", DatabaseUse));

        var result = await Orchestrator.Next<StepResultFrame>();

        result.Reason.ShouldBe(StepReason.CredentialError);
        result.Detail!.ShouldContain("301 s");
        result.Detail!.ShouldContain("max_ttl to at least the duration of the longest step");
        var revoked = await Orchestrator.NextNote(LeaseChange.Revoked);
        FindPath(revoked.VaultRequestId).ShouldBe("database/creds/" + _role);
        revoked.VaultLeaseId.ShouldStartWith("database/creds/" + _role);
        (await ListUsersAsync()).ShouldBeEmpty();
        Orchestrator.All.OfType<StepStartedFrame>().ShouldBeEmpty();
    }

    [RealVaultFact]
    public async Task RefusedRead_RecordsNoLoginId_AndItsCorrelationIdFindsTheRefusal()
    {
        await StartWithVaultAsync();
        Orchestrator.Grants = run => Of(run, Database(run, "cred-db") with { VaultPath = "forbidden" });
        await Command(Step("echo ran", DatabaseUse));

        (await Orchestrator.NextNote(LeaseChange.Fetching)).VaultRequestId.ShouldBeNull();
        var failed = await Orchestrator.NextNote(LeaseChange.Failed);

        failed.VaultRequestId.ShouldBeNull();
        failed.Detail!.ShouldContain("403: permission denied");
        var refusal = vault.ReadAuditResponses().Single(call => (string?)call["request"]!["path"] == "database/creds/forbidden");
        RealVault.GetCorrelationId(refusal)!.ShouldContain("lease=" + failed.LeaseId);
    }

    [RealVaultFact]
    public async Task AStepsTtl_ShortensTheDatabaseUser_BeforeTheStepStarts()
    {
        await StartWithVaultAsync();
        Orchestrator.Grants = run => Of(run, Database(run, "cred-db") with { TtlSeconds = 150 });
        await Command(Step(WaitForGo, DatabaseUse));

        (await Orchestrator.NextNote(LeaseChange.Leased)).TtlS.ShouldBe(150);

        (await ListUsersAsync("AND rolvaliduntil < now() + interval '160 s'")).ShouldHaveSingleItem();
        await Orchestrator.Next<StepStartedFrame>();
        await Go();
        await Orchestrator.NextNote(LeaseChange.Revoked);
    }

    [RealVaultFact]
    public async Task MaxTtlEndsTheLeaseDuringTheStep_AfterRenewals_AndTheStepsFailureNamesIt()
    {
        await StartWithVaultAsync(ttl: "4s", maxTtl: "5s");
        await Command(Step(WaitForGo + "; exit 2", DatabaseUse));
        var lease = await Orchestrator.NextNote(LeaseChange.Leased);

        (await Orchestrator.NextNote(LeaseChange.Unproven)).Detail!.ShouldContain("expired during the step");
        await Orchestrator.Next<StepStartedFrame>();
        await Go();

        (await Orchestrator.Next<StepResultFrame>()).Detail!.ShouldContain("credential cred-db: the credential's Vault lease expired during the step");
        vault.ReadAuditResponses().Where(call => (string?)call["request"]!["path"] == "sys/leases/renew").Select(RealVault.GetCorrelationId)
            .ShouldContain(id => id!.Contains("lease=" + lease.LeaseId, StringComparison.Ordinal));
    }

    [RealVaultTheory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task E09_ACancelledStep_GivesItsLeasesBack(bool mayRevokeLeases)
    {
        await StartWithVaultAsync(mayRevokeLeases: mayRevokeLeases);
        await Command(Step("sleep 600", DatabaseUse));
        var accessor = (await Orchestrator.NextNote(LeaseChange.Fetching)).VaultAccessor!;
        await Orchestrator.Next<StepStartedFrame>();

        await Orchestrator.Send(StandIn.Cancel(_assignment!));

        await Orchestrator.NextNote(mayRevokeLeases ? LeaseChange.Revoked : LeaseChange.RevocationAsked);
        (await vault.ListAsync("auth/token/accessors")).ShouldNotContain(accessor);
        await Poller.UntilAsync(async () => (await ListUsersAsync()).Count == 0);
    }

    [RealVaultFact]
    public async Task E09_AUserThatVaultCannotDrop_IsReported_AndTheOtherLeaseAndTheTokenAreRevoked()
    {
        await StartWithVaultAsync();
        await vault.CreateDatabaseRoleAsync(_database!, _role + "-stuck", revocation: "DROP TABLE missing");
        Orchestrator.Grants = run => Of(run, Database(run, "cred-stuck") with { VaultPath = _role + "-stuck" }, Database(run, "cred-db"));
        await Command(Step("true", new CredentialUse("cred-stuck", null, 300), DatabaseUse));
        var accessor = (await Orchestrator.NextNote(LeaseChange.Fetching)).VaultAccessor!;

        (await Orchestrator.NextNote(LeaseChange.Unproven)).Detail!.ShouldContain("table \"missing\" does not exist");

        (await Orchestrator.NextNote(LeaseChange.Revoked)).LeaseId.ShouldEndWith("cred-db");
        (await vault.ListAsync("auth/token/accessors")).ShouldNotContain(accessor);
    }

    [RealVaultFact]
    public async Task E09_VaultIsSealedDuringAStep_TheLeaseIsNotCalledRevoked_AndTheNextStepDoesNotStart()
    {
        await StartWithVaultAsync();
        await Command(Step(WaitForGo, DatabaseUse), Step("echo ran", DatabaseUse) with { Number = 2 });
        await Orchestrator.Next<StepStartedFrame>();
        await vault.SealAsync();
        try
        {
            await Go();
            (await Orchestrator.Next<StepResultFrame>()).Reason.ShouldBeNull();
            (await Orchestrator.NextNote(LeaseChange.Unproven)).Detail!.ShouldContain("503");

            await Orchestrator.Send(StandIn.Command(_assignment!, 2));

            (await Orchestrator.Next<StepResultFrame>()).Reason.ShouldBe(StepReason.CredentialError);
            (await Orchestrator.NextNote(LeaseChange.Failed)).Detail!.ShouldContain("Vault is sealed");
            Orchestrator.All.OfType<StepStartedFrame>().ShouldAllBe(started => started.StepNumber == 1);
        }
        finally
        {
            await vault.UnsealAsync();
        }
    }

    private async Task StartWithVaultAsync(string ttl = "5m", string maxTtl = "1h", bool mayRevokeLeases = true)
    {
        _database = await TestDatabase.CreateAsync(migrated: false);
        await vault.CreateDatabaseRoleAsync(_database, _role, ttl, maxTtl);
        var settings = await vault.CreateAppRoleAsync(
            RealVault.Allow($"database/creds/{_role}*", "read") + RealVault.Allow("kv1/app/db", "read") + RealVault.Allow("kv2/data/app/db", "read")
            + (mayRevokeLeases ? RealVault.Allow("sys/leases/revoke", "update") : ""));
        _secretIdFile = settings["SECRET_ID_FILE"]!;
        Orchestrator.Grants = run => Of(run, Database(run, "cred-db"));
        await Start(options => options with { Vault = VaultOptions.FromSettings(settings.GetValueOrDefault) });
    }

    private async Task<string> TakeCopiedPasswordAsync()
    {
        await Poller.UntilAsync(() => File.Exists(Path.Combine(WorkFolder(1), "copied")));
        var copy = Path.Combine(WorkFolder(1), "copy");
        var password = await File.ReadAllTextAsync(copy);
        File.Delete(copy);
        return password;
    }

    private Task<IReadOnlyList<string>> ListUsersAsync(string condition = "") =>
        _database!.ReadAsync($"SELECT rolname::text FROM pg_roles WHERE rolname LIKE 'v-approle-{_role}-%' {condition}");

    private string? FindPath(string? requestId) =>
        (string?)vault.ReadAuditResponses().Single(call => (string?)call["request"]!["id"] == requestId)["request"]!["path"];
}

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
public sealed partial class StepCredentialLeaseTests
{
    private const string WaitForGoScript = "while [ ! -e go ]; do sleep 0.05; done";
    private static readonly Poller Poller = new(OrchestratorStandIn.WaitTimeout, TimeSpan.FromMilliseconds(50));
    private static readonly CredentialUse DatabaseCredentialUse = new("cred-db", "PGPASSWORD", 300);
    private readonly string _role = "r" + Guid.NewGuid().ToString("N")[..7];
    private TestDatabase? _database;
    private string _secretIdFile = "";

    [RealVaultTheory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task Step_KvAndDatabaseCredentials_CorrelatesEveryVaultCall(int kvVersion)
    {
        await StartWithVaultAsync();
        await vault.PutKvSecretAsync($"kv{kvVersion}", "app/db", "password", Secret, kvVersion);
        var earlierCallCount = vault.ReadAuditResponses().Count;
        Orchestrator.GrantLeases = run => CreateLeaseCollection(run, CreateKvLease(run, "cred-kv") with { VaultMount = $"kv{kvVersion}" }, CreateDatabaseLease(run, "cred-db"));
        const string script = "cd /run/cavra/credentials; cat cred-kv; echo; cat cred-db.username; echo; cat cred-db; cp cred-db /work/copy; ";
        await AssignAndSendFirstStepAsync(CreateStep(script + "cd /work; touch copied; " + WaitForGoScript, new CredentialUse("cred-kv", null, 300), DatabaseCredentialUse));
        var (kv, database) = (await Orchestrator.WaitForLeaseUpdateAsync(LeaseChange.Leased),
            await Orchestrator.WaitForLeaseUpdateAsync(LeaseChange.Leased));
        await Orchestrator.WaitForFrameAsync<StepStartedFrame>();
        var user = (await ListDatabaseUsersAsync()).Single();
        var password = await ReadAndDeletePasswordCopyAsync();
        FindSecretInOtherProcesses(password).ShouldBeEmpty();

        await UnblockStepAsync();
        (await Orchestrator.WaitForFrameAsync<StepResultFrame>()).Stdout!.TrimEnd().Split('\n').ShouldBe(["***", user, "***"]);

        (await Orchestrator.WaitForLeaseUpdateAsync(LeaseChange.Revoked)).LeaseId.ShouldBe(kv.LeaseId);
        (await ListDatabaseUsersAsync()).ShouldBeEmpty();
        var calls = vault.ReadAuditResponses().Skip(earlierCallCount).ToList();
        calls.ShouldAllBe(call => RealVaultFixture.GetCorrelationId(call)!.StartsWith("cavra run=1 step=1 attempt=1 ", StringComparison.Ordinal));
        foreach (var update in new[] { kv, database })
            RealVaultFixture.GetCorrelationId(calls.Single(call => (string?)call["request"]!["id"] == update.VaultRequestId))!
                .ShouldContain($" lease={update.LeaseId} worker=");
        await StopWorkerAsync();
        foreach (var secret in new[] { Secret, password, (await File.ReadAllTextAsync(_secretIdFile)).Trim() })
            FindFilesContaining(secret).ShouldBeEmpty();
    }

    [RealVaultFact]
    public async Task E09_Step_LeaseLongerThanFiveMinutes_FailsAndRevokesLease()
    {
        await StartWithVaultAsync(ttl: "301s");
        await AssignAndSendFirstStepAsync(CreateStep("echo ran", DatabaseCredentialUse));

        var result = await Orchestrator.WaitForFrameAsync<StepResultFrame>();

        result.Reason.ShouldBe(StepReason.CredentialError);
        result.Detail!.ShouldContain("301 s");
        result.Detail.ShouldMention("max_ttl ... longest step");
        var revoked = await Orchestrator.WaitForLeaseUpdateAsync(LeaseChange.Revoked);
        FindAuditedRequestPath(revoked.VaultRequestId).ShouldBe("database/creds/" + _role);
        revoked.VaultLeaseId.ShouldStartWith("database/creds/" + _role);
        (await ListDatabaseUsersAsync()).ShouldBeEmpty();
        Orchestrator.ReceivedFrames.OfType<StepStartedFrame>().ShouldBeEmpty();
    }

    [RealVaultFact]
    public async Task Step_VaultDeniesRead_DenialIsTraceableByCorrelationId()
    {
        await StartWithVaultAsync();
        Orchestrator.GrantLeases = run => CreateLeaseCollection(run, CreateDatabaseLease(run, "cred-db") with { VaultPath = "forbidden" });
        await AssignAndSendFirstStepAsync(CreateStep("echo ran", DatabaseCredentialUse));

        (await Orchestrator.WaitForLeaseUpdateAsync(LeaseChange.Fetching)).VaultRequestId.ShouldBeNull();
        var failed = await Orchestrator.WaitForLeaseUpdateAsync(LeaseChange.Failed);

        failed.VaultRequestId.ShouldBeNull();
        failed.Detail!.ShouldContain("403: permission denied");
        var refusal = vault.ReadAuditResponses().Single(call => (string?)call["request"]!["path"] == "database/creds/forbidden");
        RealVaultFixture.GetCorrelationId(refusal)!.ShouldContain("lease=" + failed.LeaseId);
    }

    [RealVaultFact]
    public async Task Step_TtlShorterThanLease_ShortensDatabaseUserValidity()
    {
        await StartWithVaultAsync();
        Orchestrator.GrantLeases = run => CreateLeaseCollection(run, CreateDatabaseLease(run, "cred-db") with { TtlSeconds = 150 });
        await AssignAndSendFirstStepAsync(CreateStep(WaitForGoScript, DatabaseCredentialUse));

        (await Orchestrator.WaitForLeaseUpdateAsync(LeaseChange.Leased)).TtlS.ShouldBe(150);

        (await ListDatabaseUsersAsync("AND rolvaliduntil < now() + interval '160 s'")).ShouldHaveSingleItem();
        await Orchestrator.WaitForFrameAsync<StepStartedFrame>();
        await UnblockStepAsync();
        await Orchestrator.WaitForLeaseUpdateAsync(LeaseChange.Revoked);
    }

    [RealVaultFact]
    public async Task Step_MaxTtlReachedWhileRunning_FailureMentionsExpiredLease()
    {
        await StartWithVaultAsync(ttl: "4s", maxTtl: "5s");
        await AssignAndSendFirstStepAsync(CreateStep(WaitForGoScript + "; exit 2", DatabaseCredentialUse));
        var lease = await Orchestrator.WaitForLeaseUpdateAsync(LeaseChange.Leased);

        (await Orchestrator.WaitForLeaseUpdateAsync(LeaseChange.Unproven)).Detail!.ShouldContain("expired during the step");
        await Orchestrator.WaitForFrameAsync<StepStartedFrame>();
        await UnblockStepAsync();

        (await Orchestrator.WaitForFrameAsync<StepResultFrame>()).Detail.ShouldMention("cred-db ... lease expired");
        vault.ReadAuditResponses().Where(call => (string?)call["request"]!["path"] == "sys/leases/renew").Select(RealVaultFixture.GetCorrelationId)
            .ShouldContain(id => id!.Contains("lease=" + lease.LeaseId, StringComparison.Ordinal));
    }

    [RealVaultTheory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task E09_Step_Cancelled_RevokesLeases(bool mayRevokeLeases)
    {
        await StartWithVaultAsync(mayRevokeLeases: mayRevokeLeases);
        await AssignAndSendFirstStepAsync(CreateStep("sleep 600", DatabaseCredentialUse));
        var accessor = (await Orchestrator.WaitForLeaseUpdateAsync(LeaseChange.Fetching)).VaultAccessor!;
        await Orchestrator.WaitForFrameAsync<StepStartedFrame>();

        await Orchestrator.SendFrameAsync(OrchestratorStandIn.CreateCancelFrame(_assignment!));

        await Orchestrator.WaitForLeaseUpdateAsync(mayRevokeLeases ? LeaseChange.Revoked : LeaseChange.RevocationAsked);
        (await vault.ListKeysAsync("auth/token/accessors")).ShouldNotContain(accessor);
        await Poller.UntilAsync(async () => (await ListDatabaseUsersAsync()).Count == 0);
    }

    [RealVaultFact]
    public async Task E09_Revocation_VaultCannotDropUser_ReportsItAndRevokesTheRest()
    {
        await StartWithVaultAsync();
        await vault.CreateDatabaseRoleAsync(_database!, _role + "-stuck", revocationSql: "DROP TABLE missing");
        Orchestrator.GrantLeases = run => CreateLeaseCollection(run, CreateDatabaseLease(run, "cred-stuck") with { VaultPath = _role + "-stuck" }, CreateDatabaseLease(run, "cred-db"));
        await AssignAndSendFirstStepAsync(CreateStep("true", new CredentialUse("cred-stuck", null, 300), DatabaseCredentialUse));
        var accessor = (await Orchestrator.WaitForLeaseUpdateAsync(LeaseChange.Fetching)).VaultAccessor!;

        (await Orchestrator.WaitForLeaseUpdateAsync(LeaseChange.Unproven)).Detail!.ShouldContain("table \"missing\" does not exist");

        (await Orchestrator.WaitForLeaseUpdateAsync(LeaseChange.Revoked)).LeaseId.ShouldEndWith("cred-db");
        (await vault.ListKeysAsync("auth/token/accessors")).ShouldNotContain(accessor);
    }

    [RealVaultFact]
    public async Task E09_Revocation_VaultSealedDuringStep_ReportsLeaseAsUnproven()
    {
        await StartWithVaultAsync();
        await AssignAndSendFirstStepAsync(
            CreateStep(WaitForGoScript, DatabaseCredentialUse), CreateStep("echo ran", DatabaseCredentialUse) with { Number = 2 });
        await Orchestrator.WaitForFrameAsync<StepStartedFrame>();
        await vault.SealAsync();
        try
        {
            await UnblockStepAsync();
            (await Orchestrator.WaitForFrameAsync<StepResultFrame>()).Reason.ShouldBeNull();
            (await Orchestrator.WaitForLeaseUpdateAsync(LeaseChange.Unproven)).Detail!.ShouldContain("503");

            await Orchestrator.SendFrameAsync(OrchestratorStandIn.CreateCommand(_assignment!, 2));

            (await Orchestrator.WaitForFrameAsync<StepResultFrame>()).Reason.ShouldBe(StepReason.CredentialError);
            (await Orchestrator.WaitForLeaseUpdateAsync(LeaseChange.Failed)).Detail!.ShouldContain("Vault is sealed");
            Orchestrator.ReceivedFrames.OfType<StepStartedFrame>().ShouldAllBe(started => started.StepNumber == 1);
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
            RealVaultFixture.CreatePolicyRule($"database/creds/{_role}*", "read") + RealVaultFixture.CreatePolicyRule("kv1/app/db", "read") + RealVaultFixture.CreatePolicyRule("kv2/data/app/db", "read")
            + (mayRevokeLeases ? RealVaultFixture.CreatePolicyRule("sys/leases/revoke", "update") : ""));
        _secretIdFile = settings["SECRET_ID_FILE"]!;
        Orchestrator.GrantLeases = run => CreateLeaseCollection(run, CreateDatabaseLease(run, "cred-db"));
        await StartWorkerAsync(options => options with { Vault = VaultOptions.FromSettings(settings.GetValueOrDefault) });
    }

    private async Task<string> ReadAndDeletePasswordCopyAsync()
    {
        await Poller.UntilAsync(() => File.Exists(Path.Combine(GetWorkFolder(1), "copied")));
        var copy = Path.Combine(GetWorkFolder(1), "copy");
        var password = await File.ReadAllTextAsync(copy);
        File.Delete(copy);
        return password;
    }

    private Task<IReadOnlyList<string>> ListDatabaseUsersAsync(string condition = "") =>
        _database!.ReadFirstColumnAsync($"SELECT rolname::text FROM pg_roles WHERE rolname LIKE 'v-approle-{_role}-%' {condition}");

    private string? FindAuditedRequestPath(string? requestId) =>
        (string?)vault.ReadAuditResponses().Single(call => (string?)call["request"]!["id"] == requestId)["request"]!["path"];
}

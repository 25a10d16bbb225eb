using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Vault;

namespace Cavra.Actors.SystemTests.Credentials;

/// <summary>
/// Tests that secrets appear only inside their step, that Vault's audit log matches the lease ledger, and that a dead worker's leases are
/// revoked.
/// </summary>
[Collection(VaultInstallationFixture.Name)]
public sealed class SecretLeakSystemTests(VaultInstallationFixture fixture)
{
    [RealVaultFact]
    public async Task E03_Credentials_PrintedByStep_LeakNowhereOutsideSandbox()
    {
        var signalDirectory = Path.Combine(fixture.Installation.Data.Root, "gate");
        Directory.CreateDirectory(signalDirectory);
        File.SetUnixFileMode(signalDirectory, (UnixFileMode)0b111_111_111);
        await fixture.Client.PutRunbookAsync("rb-planted", $$$"""
            runbook_id: rb-planted
            title: Shows its secrets
            owner: sre
            environments: [dev]
            steps:
              - name: Local
                command: ["/bin/sh", "-c", "cat /run/cavra/credentials/cred-local; echo; echo err $LOCAL >&2; printf %s $LOCAL | base64; env | grep LOCAL; while [ ! -e {{{signalDirectory}}}/go ]; do sleep 0.05; done"]
                writable: ["{{{signalDirectory}}}"]
                confidence_score: 0.99
                credentials: [{id: cred-local, env: LOCAL, ttl: 1m}]
              - name: Vault
                command: ["/bin/sh", "-c", "cat /run/cavra/credentials/cred-kv /run/cavra/credentials/cred-db; echo; echo $PGPASSWORD"]
                confidence_score: 0.99
                credentials: [cred-kv, {id: cred-db, env: PGPASSWORD}]
            """);
        var session = await fixture.Client.StartSessionAsync("INC-PLANTED", "rb-planted", "dev-flex");
        var watching = fixture.ReadEventSocketAsync(session);
        await fixture.Client.ReadEventsUntilAsync(session, e => e["event"]!.GetValue<string>() == "execution.step.started");
        VaultInstallationFixture.FindProcessesExposing(VaultInstallationFixture.LocalValue).ShouldBeEmpty();
        await File.WriteAllTextAsync(Path.Combine(signalDirectory, "go"), "");

        var events = await fixture.Client.WaitForEndAsync(session);

        events[^1]["event"]!.GetValue<string>().ShouldBe("session.completed", events[^1].ToJsonString());
        events[^1]["payload"]!["open_leases"].ShouldBeNull();
        var names = events.Select(e => e["event"]!.GetValue<string>()).ToList();
        (names.Count(n => n == "credential.leased"), names.Count(n => n == "credential.revoked")).ShouldBe((3, 3));
        var view = await fixture.Client.GetSessionAsync(session);
        view["steps"]![1]!["credentials_used"]!.AsArray().Select(id => id!.GetValue<string>()).ShouldBe(["cred-kv", "cred-db"]);

        var rows = (await fixture.GetLeaseLedgerAsync(session))["items"]!.AsArray();
        rows.Select(r => r!["state"]!.GetValue<string>()).ShouldAllBe(state => state == "revoked");
        var audited = fixture.Vault.ReadAuditResponses().Select(e => e["request"]!["id"]!.GetValue<string>()).ToHashSet();
        foreach (var row in rows.Where(r => r!["source"]!.GetValue<string>() != "local"))
        {
            audited.ShouldContain(row!["vault_request_id"]!.GetValue<string>());
            await fixture.AssertLeaseRevokedAsync(row);
        }

        var texts = new Dictionary<string, string>
        {
            ["event socket"] = await watching,
            ["events"] = string.Join('\n', events.Select(e => e.ToJsonString())),
            ["session"] = view.ToJsonString(),
            ["ledger"] = rows.ToJsonString(),
            ["evidence"] = await fixture.ReadEvidenceTextAsync(session),
            ["database"] = await fixture.DumpDatabaseAsync(),
            ["spans"] = string.Join('\n', fixture.Traces.Spans.SelectMany(s => s.Attributes.Values.Append(s.Name))),
        };
        texts["event socket"].ShouldContain("***");
        foreach (var planted in fixture.PlantedSecrets)
        {
            foreach (var (place, text) in texts) text.Contains(planted, StringComparison.Ordinal).ShouldBeFalse($"{planted} stands in the {place}");
            fixture.FindFilesContaining(planted).ShouldBeEmpty(planted);
            VaultInstallationFixture.FindProcessesExposing(planted).ShouldBeEmpty(planted);
        }
    }

    [RealVaultFact]
    public async Task E09_CredentialLease_WorkerKilled_IsRevokedByServer()
    {
        await fixture.Client.PutRunbookAsync("rb-lost", """
            runbook_id: rb-lost
            title: Is lost
            owner: sre
            environments: [dev]
            steps:
              - {name: Sleeps, command: ["/bin/sleep", "600"], confidence_score: 0.99, credentials: [cred-db], timeout: 15m}
            """);
        var session = await fixture.Client.StartSessionAsync("INC-LOST", "rb-lost", "dev-flex");
        await fixture.Client.ReadEventsUntilAsync(session, e => e["event"]!.GetValue<string>() == "execution.step.started");
        (await fixture.ListDatabaseUsersAsync()).ShouldHaveSingleItem();
        var worker = fixture.Installation.WorkerProcesses.Single();

        RunningInstallation.SendSignal(worker.Value, "KILL");
        await worker.Value.WaitForExitAsync();

        var events = await fixture.Client.ReadEventsUntilAsync(session, e => e["event"]!.GetValue<string>() == "credential.revoked");
        events.ShouldContain(e => e["event"]!.GetValue<string>() == "worker.lost");
        var row = (await fixture.GetLeaseLedgerAsync(session))["items"]!.AsArray().Single()!;
        (row["state"]!.GetValue<string>(), row["ended_by"]!.GetValue<string>()).ShouldBe(("revoked", "system"));
        await fixture.AssertLeaseRevokedAsync(row);
        fixture.Vault.ReadAuditResponses().Where(e => (string?)e["request"]!["path"] == "auth/token/revoke-accessor").Select(RealVaultFixture.GetCorrelationId)
            .ShouldContain($"cavra run={session} step=1 attempt=1 lease={row["lease_id"]} purpose=cleanup");
        fixture.Installation.StartWorker(worker.Key);
        await fixture.Client.SendDirectiveAsync(session, "cancel");
    }
}

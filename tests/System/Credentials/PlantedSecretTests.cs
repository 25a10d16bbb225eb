using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Vault;

namespace Cavra.Actors.SystemTests.Credentials;

/// <summary>
/// Tests that secrets appear only inside their step, that Vault's audit log matches the lease ledger, and that a dead worker's leases are
/// revoked.
/// </summary>
[Collection(CredentialInstallation.Name)]
public sealed class PlantedSecretTests(CredentialInstallation given)
{
    [RealVaultFact]
    public async Task E03_PlantedSecrets_AreNowhereButInTheStep_AndVaultsAuditLogKnowsEveryLease()
    {
        var gate = Path.Combine(given.Installation.Data.Root, "gate");
        Directory.CreateDirectory(gate);
        File.SetUnixFileMode(gate, (UnixFileMode)0b111_111_111);
        await given.Client.Put("rb-planted", $$$"""
            runbook_id: rb-planted
            title: Shows its secrets
            owner: sre
            environments: [dev]
            steps:
              - name: Local
                command: ["/bin/sh", "-c", "cat /run/cavra/credentials/cred-local; echo; echo err $LOCAL >&2; printf %s $LOCAL | base64; env | grep LOCAL; while [ ! -e {{{gate}}}/go ]; do sleep 0.05; done"]
                writable: ["{{{gate}}}"]
                confidence_score: 0.99
                credentials: [{id: cred-local, env: LOCAL, ttl: 1m}]
              - name: Vault
                command: ["/bin/sh", "-c", "cat /run/cavra/credentials/cred-kv /run/cavra/credentials/cred-db; echo; echo $PGPASSWORD"]
                confidence_score: 0.99
                credentials: [cred-kv, {id: cred-db, env: PGPASSWORD}]
            """);
        var session = await given.Client.Start("INC-PLANTED", "rb-planted", "dev-flex");
        var watching = given.Watch(session);
        await given.Client.Follow(session, e => e["event"]!.GetValue<string>() == "execution.step.started");
        CredentialInstallation.InProcesses(CredentialInstallation.LocalValue).ShouldBeEmpty();
        await File.WriteAllTextAsync(Path.Combine(gate, "go"), "");

        var events = await given.Client.FollowToEnd(session);

        events[^1]["event"]!.GetValue<string>().ShouldBe("session.completed", events[^1].ToJsonString());
        events[^1]["payload"]!["open_leases"].ShouldBeNull();
        var names = events.Select(e => e["event"]!.GetValue<string>()).ToList();
        (names.Count(n => n == "credential.leased"), names.Count(n => n == "credential.revoked")).ShouldBe((3, 3));
        var shown = await given.Client.Get(session);
        shown["steps"]![1]!["credentials_used"]!.AsArray().Select(id => id!.GetValue<string>()).ShouldBe(["cred-kv", "cred-db"]);

        var rows = (await given.Ledger(session))["items"]!.AsArray();
        rows.Select(r => r!["state"]!.GetValue<string>()).ShouldAllBe(state => state == "revoked");
        var audited = given.Vault.ReadAuditResponses().Select(e => e["request"]!["id"]!.GetValue<string>()).ToHashSet();
        foreach (var row in rows.Where(r => r!["source"]!.GetValue<string>() != "local"))
        {
            audited.ShouldContain(row!["vault_request_id"]!.GetValue<string>());
            await given.AssertRevokedAsync(row);
        }

        var texts = new Dictionary<string, string>
        {
            ["event socket"] = await watching,
            ["events"] = string.Join('\n', events.Select(e => e.ToJsonString())),
            ["session"] = shown.ToJsonString(),
            ["ledger"] = rows.ToJsonString(),
            ["evidence"] = await given.Evidence(session),
            ["database"] = await given.Database(),
            ["spans"] = string.Join('\n', given.Traces.Spans.SelectMany(s => s.Attributes.Values.Append(s.Name))),
        };
        texts["event socket"].ShouldContain("***");
        foreach (var planted in given.Planted)
        {
            foreach (var (place, text) in texts) text.Contains(planted, StringComparison.Ordinal).ShouldBeFalse($"{planted} stands in the {place}");
            given.OnDisk(planted).ShouldBeEmpty(planted);
            CredentialInstallation.InProcesses(planted).ShouldBeEmpty(planted);
        }
    }

    [RealVaultFact]
    public async Task E09_AKilledWorkersLease_IsRevokedByTheHost_AndTheSessionHearsOfIt()
    {
        await given.Client.Put("rb-lost", """
            runbook_id: rb-lost
            title: Is lost
            owner: sre
            environments: [dev]
            steps:
              - {name: Sleeps, command: ["/bin/sleep", "600"], confidence_score: 0.99, credentials: [cred-db], timeout: 15m}
            """);
        var session = await given.Client.Start("INC-LOST", "rb-lost", "dev-flex");
        await given.Client.Follow(session, e => e["event"]!.GetValue<string>() == "execution.step.started");
        (await given.ListUsersAsync()).ShouldHaveSingleItem();
        var worker = given.Installation.Workers.Single();

        RunningInstallation.Signal(worker.Value, "KILL");
        await worker.Value.WaitForExitAsync();

        var events = await given.Client.Follow(session, e => e["event"]!.GetValue<string>() == "credential.revoked");
        events.ShouldContain(e => e["event"]!.GetValue<string>() == "worker.lost");
        var row = (await given.Ledger(session))["items"]!.AsArray().Single()!;
        (row["state"]!.GetValue<string>(), row["ended_by"]!.GetValue<string>()).ShouldBe(("revoked", "system"));
        await given.AssertRevokedAsync(row);
        given.Vault.ReadAuditResponses().Where(e => (string?)e["request"]!["path"] == "auth/token/revoke-accessor").Select(RealVault.GetCorrelationId)
            .ShouldContain($"cavra run={session} step=1 attempt=1 lease={row["lease_id"]} purpose=cleanup");
        given.Installation.StartWorker(worker.Key);
        await given.Client.Directive(session, "cancel");
    }
}

using System.Security.Cryptography;
using System.Text.Json.Nodes;
using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Credentials.Sealed;
using Cavra.Actors.Evidence.Signing;
using Cavra.Actors.Evidence.Verification;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Queries;
using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Documents;
using Cavra.Actors.Testing.Postgres;
using Microsoft.Extensions.DependencyInjection;

namespace Cavra.Actors.ApiHost.Tests.Hosting;

/// <summary>Tests this release against data that <c>tests/Stored/record-data</c> recorded from earlier releases.</summary>
[Trait("Tier", "Slow")]
public sealed class RecordedDataUpgradeTests
{
    // The effective policy lists every setting. These values keep the behavior of the recorded releases.
    private static readonly (int Format, string Text)[] AddedSettings =
    [
        (12, @"  ended_pod_deletions: two_approvals\n"),
        (11, @"  runbook_failures: restricted\n"),
        (11, @"  on_call_reads: approval\n"),
        (11, @"  pod_reads: approval\n  replica_deletions: two_approvals\n"),
        (10, @"  source_and_socat: unanalyzable\n  read_grant_scope: command\n  root_logins: privileged\n  slack_approvals: never\n"),
    ];

    public static TheoryData<string> Formats =>
        [.. StoredFormats.AllFolders.Where(folder => File.Exists(Path.Combine(folder, "answers.jsonl"))).Select(folder => Path.GetFileName(folder))];

    [Theory]
    [MemberData(nameof(Formats))]
    public async Task F04_Upgrade_RecordedData_ReturnsRecordedResponses(string format)
    {
        var folder = StoredFormats.GetFolder(int.Parse(format));
        await using var database = await StoredFormats.RestoreDatabaseAsync(folder);
        var data = Path.Combine(Directory.CreateTempSubdirectory("cavra-recorded-").FullName, "data");
        StoredFormats.CopyData(folder, data);
        var age = DateTimeOffset.UtcNow - DateTimeOffset.Parse((await File.ReadAllTextAsync(Path.Combine(folder, "recorded-at"))).Trim());
        var offset = $"{(age > TimeSpan.Zero ? '-' : '+')}{(long)age.Duration().TotalSeconds}s";
        await using var host = await TestApiServer.StartAsync(
            new() { ["DATA"] = data, ["SECRETS:KEY_FILE"] = null, ["CLOCK_OFFSET"] = offset }, _ => database.OwnerConnectionString);
        var admin = host.CreateClient(host.Api.DevFile.Tokens["admin"]);

        var differences = new List<string>();
        foreach (var recorded in (await File.ReadAllLinesAsync(Path.Combine(folder, "answers.jsonl"))).Select(line => JsonNode.Parse(line)!))
        {
            var path = recorded["path"]!.ToString();
            var current = (await admin.GetAsync(path)).Text;
            foreach (var setting in AddedSettings.Where(setting => setting.Format > int.Parse(format)))
                current = current.Replace(setting.Text, "", StringComparison.Ordinal);
            // The only setting that an upgrade changes.
            if (recorded.ToJsonString().Contains("root_logins: ordinary", StringComparison.Ordinal))
                current = current.Replace("root_logins: privileged", "root_logins: ordinary", StringComparison.Ordinal);
            differences.AddRange(FindDifferences(recorded["answer"], OmitAddedCredentialFiles(JsonNode.Parse(current), recorded["answer"]), path));
        }

        // The server polls the source at startup and reports that the recorded repository no longer exists.
        differences.RemoveAll(d => d.Contains("sources/ops.state.problem", StringComparison.Ordinal));
        // This description is computed, not stored, and was reworded.
        differences.RemoveAll(d => d.EndsWith("effect: was \"undo nothing: end here\", is \"end the run without rolling back\"", StringComparison.Ordinal));
        differences.ShouldBeEmpty();
        host.Api.Services.GetRequiredService<PolicyDataProvider>().IsNewInstallation.ShouldBeFalse();
        var command = (await admin.GetAsync("/api/v1/executions/1"))["steps"][0].GetProperty("command");
        var found = await admin.GetAsync("/api/v1/executions?text=" + Uri.EscapeDataString(command.ToString()));
        found["items"].EnumerateArray().ShouldContain(run => run.GetProperty("session_id").GetInt64() == 1, command.ToString());
        var version = long.Parse((await database.ReadFirstColumnAsync("SELECT version::text FROM credentials WHERE credential_id = 'cred-stored'"))[0]);
        using var secret = await host.Api.Services.GetRequiredService<SealedValueService>()
            .LoadAndDecryptAsync(SealedValueName.ForCredential("demo", "cred-stored", "dev", version), CancellationToken.None);
        Encoding.UTF8.GetString(secret.GetSpan()).ShouldBe("stored-by-an-earlier-release");
        using var key = EvidencePublicKey.FromPem((await admin.GetAsync("/api/v1/keys"))["keys"][0].GetProperty("pem").GetString()!);
        await using var bundle = File.OpenRead(Path.Combine(folder, "evidence.zip"));
        EvidenceVerifier.Verify(bundle, [key], []).Verdict.ShouldBe(EvidenceVerdict.Intact);
        await CheckStoredFilesAsync(host, database);
        var decided = await host.CreateClient(host.Api.DevFile.Tokens["approver"])
            .PostAsync("/api/v1/executions/2/approve", new { step_number = 2, approved = true, notes = "after the upgrade" });
        decided.Status.ShouldBe(200, decided.Text);
    }

    private static async Task CheckStoredFilesAsync(TestApiServer host, TestDatabase database)
    {
        const string Unencrypted = """
            SELECT sha256 FROM input_files WHERE header IS NULL AND parts IS NULL UNION ALL SELECT sha256 FROM kept_file_pieces WHERE header IS NULL
            """;
        await new Poller(TestApiServer.WaitTimeout, TimeSpan.FromMilliseconds(50))
            .ReadUntilAsync(() => database.ReadFirstColumnAsync(Unencrypted), digests => !digests.Any(), "the encryption of old files");

        var inputs = await database.ReadFirstColumnAsync("SELECT sha256 FROM input_files WHERE parts IS NULL");
        inputs.ShouldNotBeEmpty();
        foreach (var digest in inputs)
        {
            var content = await host.Api.Services.GetRequiredService<IInputFileStore>().LoadContentAsync(new("demo"), digest, default);
            Convert.ToHexStringLower(SHA256.HashData(content!)).ShouldBe(digest);
        }

        var artifact = (await database.ReadFirstColumnAsync("SELECT sha256 FROM kept_files WHERE session_id = 1")).ShouldHaveSingleItem();
        var download = await host.CreateClient(host.Api.DevFile.Tokens["admin"]).GetAsync($"/api/v1/executions/1/files/{artifact}");
        Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(download.Text))).ShouldBe(artifact, download.Text);
    }

    // The effective policy lists the built-in credential files, which can only become more.
    private static JsonNode? OmitAddedCredentialFiles(JsonNode? current, JsonNode? recorded)
    {
        static string? ReadList(JsonNode? policy) =>
            (policy as JsonObject)?["effective"]?.ToString().Split("credential_files: [").ElementAtOrDefault(1)?.Split(']')[0];

        if (ReadList(recorded) is not { } before || ReadList(current) is not { } now) return current;
        var kept = string.Join(", ", now.Split(", ").Intersect(before.Split(", ")));
        current!["effective"] = current["effective"]!.ToString().Replace(now, kept, StringComparison.Ordinal);
        return current;
    }

    // Added fields are allowed.
    private static IEnumerable<string> FindDifferences(JsonNode? recorded, JsonNode? current, string path) => (recorded, current) switch
    {
        (JsonObject before, JsonObject now) => before.SelectMany(f => FindDifferences(f.Value, now[f.Key], $"{path}.{f.Key}")),
        (JsonArray before, JsonArray now) when before.Count == now.Count => before.SelectMany((item, index) => FindDifferences(item, now[index], $"{path}[{index}]")),
        _ => JsonNode.DeepEquals(recorded, current) ? [] : [$"{path}: was {recorded?.ToJsonString()}, is {current?.ToJsonString()}"],
    };
}

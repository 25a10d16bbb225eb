using System.Net.Http.Headers;
using System.Security.Cryptography;
using Cavra.Actors.ApiHost.Tests.Support;

namespace Cavra.Actors.ApiHost.Tests.Runbooks;

/// <summary>
/// Tests the folder that a runbook's steps use. The folder is uploaded first, saved with the runbook version, and retained when only the
/// source is edited.
/// </summary>
[Collection(ApiCollection.Name)]
public sealed class RunbookFolderTests(ApiFixture fixture)
{
    private const string RunbookPath = "/api/v1/runbooks/rb-play";
    private const string RunbookYaml = """
        runbook_id: rb-play
        title: Play
        steps: [{name: A, connector: ansible, folder: playbooks, hosts: all, command: [site.yml]}]
        """;

    [Fact]
    public async Task PutRunbook_SourceOnly_KeepsFolderFromPreviousVersion()
    {
        var admin = fixture.CreateTenant().Admin;
        (await admin.PutAsync(RunbookPath, RunbookYaml, "application/yaml")).ShouldBeProblem(422, "folder_missing").Text.ShouldContain("The folder playbooks");
        var unknownDigest = new string('a', 64);
        (await admin.PutAsync($"{RunbookPath}?folder=playbooks:{unknownDigest}", RunbookYaml, "application/yaml")).ShouldBeProblem(422, "folder_missing");
        var digest = await UploadFolderAsync(admin, "one");

        var first = await admin.PutAsync($"{RunbookPath}?folder=playbooks:{digest}", RunbookYaml, "application/yaml");
        var edited = await admin.PutAsync(RunbookPath, RunbookYaml.Replace("title: Play", "title: Played", StringComparison.Ordinal), "application/yaml");
        var other = await admin.PutAsync($"{RunbookPath}?folder=playbooks:{await UploadFolderAsync(admin, "two")}", RunbookYaml, "application/yaml");

        first.Status.ShouldBe(201, first.Text);
        (edited["version"].GetInt32(), other["version"].GetInt32()).ShouldBe((2, 3));
        (await GetFolderDigestAsync(admin, 2)).ShouldBe(digest);
        (await GetFolderDigestAsync(admin, 3)).ShouldNotBe(digest);
    }

    [Theory]
    [InlineData("playbooks")]
    [InlineData("playbooks:abc")]
    public async Task PutRunbook_MalformedFolderParameter_ReturnsFieldError(string folder) =>
        (await fixture.CreateTenant().Admin.PutAsync($"{RunbookPath}?folder={folder}", RunbookYaml, "application/yaml")).ShouldHaveFieldError("folder");

    [Fact]
    public async Task PutFolderArchive_UploadedParts_SavesOnlyAnArchiveWithThatDigest()
    {
        var tenant = fixture.CreateTenant();
        var admin = tenant.Admin;
        var (first, second) = (new string('a', 6 << 20), new string('b', 5 << 20));
        var path = $"/api/v1/folder-archives/{ComputeDigest(first + second)}";
        var (ordered, reversed) = (CreatePartList(first, second), CreatePartList(second, first));
        await UploadFolderAsync(admin, first);

        (await admin.PutAsync(path, ordered, "application/json"))["missing_parts"].EnumerateArray().Single().GetString().ShouldBe(ComputeDigest(second));
        await UploadFolderAsync(admin, second);
        (await fixture.CreateTenant().Admin.PutAsync(path, ordered, "application/json"))["missing_parts"].GetArrayLength().ShouldBe(2);
        (await admin.PutAsync(path, reversed, "application/json")).ShouldBeProblem(409, "digest_mismatch");
        (await admin.PutAsync(path, CreatePartList([.. Enumerable.Repeat(first, 86)]), "application/json")).ShouldBeProblem(413, "file_too_large");
        (await admin.PutAsync(path, ordered, "application/json"))["missing_parts"].GetArrayLength().ShouldBe(0);
        (await admin.PutAsync($"{RunbookPath}?folder=playbooks:{ComputeDigest(first + second)}", RunbookYaml, "application/yaml")).Status.ShouldBe(201);
        (await tenant.Auditor.GetAsync("/api/v1/audit?action=folder.put"))["items"].EnumerateArray().ShouldHaveSingleItem()
            .GetRawText().ShouldContain($"folder:{ComputeDigest(first + second)}");
    }

    private static string CreatePartList(params string[] parts)
    {
        var digests = parts.Distinct().ToDictionary(part => part, ComputeDigest);
        return JsonSerializer.Serialize(new { parts = parts.Select(part => digests[part]) });
    }

    private static string ComputeDigest(string text) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)));

    private static async Task<string?> GetFolderDigestAsync(TestApiClient admin, int version) =>
        (await admin.GetAsync($"{RunbookPath}?version={version}"))["runbook"].GetProperty("steps")[0].GetProperty("folder").GetProperty("sha256").GetString();

    private static async Task<string> UploadFolderAsync(TestApiClient admin, string text)
    {
        var bytes = Encoding.UTF8.GetBytes(text);
        using var body = new ByteArrayContent(bytes) { Headers = { ContentType = new MediaTypeHeaderValue("application/octet-stream") } };
        (await admin.SendAsync(HttpMethod.Post, "/api/v1/input-files?name=folder.tar", body)).Status.ShouldBe(201);
        return Convert.ToHexStringLower(SHA256.HashData(bytes));
    }
}

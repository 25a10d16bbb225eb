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
    private const string Path = "/api/v1/runbooks/rb-play";
    private const string Text = """
        runbook_id: rb-play
        title: Play
        steps: [{name: A, connector: ansible, folder: playbooks, hosts: all, command: [site.yml]}]
        """;

    [Fact]
    public async Task Folder_IsStoredWithItsVersion_AndStaysWhenOnlyTheTextIsSent()
    {
        var admin = fixture.NewTenant().Admin;
        (await admin.Put(Path, Text, "application/yaml")).ShouldBeProblem(422, "folder_missing").Text.ShouldContain("The folder playbooks");
        var unknown = new string('a', 64);
        (await admin.Put($"{Path}?folder=playbooks:{unknown}", Text, "application/yaml")).ShouldBeProblem(422, "folder_missing");
        var digest = await Store(admin, "one");

        var first = await admin.Put($"{Path}?folder=playbooks:{digest}", Text, "application/yaml");
        var edited = await admin.Put(Path, Text.Replace("title: Play", "title: Played", StringComparison.Ordinal), "application/yaml");
        var other = await admin.Put($"{Path}?folder=playbooks:{await Store(admin, "two")}", Text, "application/yaml");

        first.Status.ShouldBe(201, first.Text);
        (edited["version"].GetInt32(), other["version"].GetInt32()).ShouldBe((2, 3));
        (await Folder(admin, 2)).ShouldBe(digest);
        (await Folder(admin, 3)).ShouldNotBe(digest);
    }

    [Theory]
    [InlineData("playbooks")]
    [InlineData("playbooks:abc")]
    public async Task FolderThatIsNone_IsNamed(string folder) =>
        (await fixture.NewTenant().Admin.Put($"{Path}?folder={folder}", Text, "application/yaml")).ShouldName("folder");

    private static async Task<string?> Folder(ApiClient admin, int version) =>
        (await admin.Get($"{Path}?version={version}"))["runbook"].GetProperty("steps")[0].GetProperty("folder").GetProperty("sha256").GetString();

    private static async Task<string> Store(ApiClient admin, string text)
    {
        var bytes = Encoding.UTF8.GetBytes(text);
        using var body = new ByteArrayContent(bytes) { Headers = { ContentType = new MediaTypeHeaderValue("application/octet-stream") } };
        (await admin.Send(HttpMethod.Post, "/api/v1/input-files?name=folder.tar", body)).Status.ShouldBe(201);
        return Convert.ToHexStringLower(SHA256.HashData(bytes));
    }
}

using System.Security.Cryptography;
using Cavra.Actors.ConsoleTests.Browser;
using Microsoft.Playwright;

namespace Cavra.Actors.ConsoleTests.Runs;

/// <summary>Tests downloading a step's artifact from the run's page.</summary>
[Collection(ConsoleCollection.Name)]
public sealed class ConsoleArtifactTests(ConsoleFixture fixture)
{
    [Fact]
    public async Task Artifact_HtmlFile_IsDownloadedUnchangedInsteadOfRendered()
    {
        using var admin = fixture.Installation.CreateClient("admin");
        await ConsoleTestRunbooks.SaveRunbookAsync(admin, "rb-report", """
            runbook_id: rb-report
            title: Write a report
            owner: sre
            environments: [dev]
            steps:
              - name: Write
                shell: true
                command: "mkdir reports; echo '<script>document.title=1</script>' > reports/disk.html; sha256sum reports/disk.html"
                confidence_score: 0.99
                keep: ["reports/*.html"]
            """);
        using var operators = fixture.Installation.CreateClient("operator");
        var session = await ConsoleTestRunbooks.StartSessionAsync(operators, "rb-report", "INC-7401");
        await using var person = await fixture.SignInAsync("viewer");
        await person.Page.GotoAsync($"/executions/{session}?step=1");
        var button = person.Page.GetByRole(AriaRole.Button, new() { Name = "reports/disk.html" });

        var download = await person.Page.RunAndWaitForDownloadAsync(() => button.ClickAsync());

        download.SuggestedFilename.ShouldBe("disk.html");
        var content = await File.ReadAllBytesAsync(await download.PathAsync());
        content.ShouldBe("<script>document.title=1</script>\n"u8.ToArray());
        var digest = Convert.ToHexStringLower(SHA256.HashData(content));
        await person.Page.GetByText($"saved artifact reports/disk.html, 34 bytes, SHA-256 {digest}").WaitForAsync();
        await person.Page.GetByText(digest[..12], new() { Exact = true }).WaitForAsync();
    }
}

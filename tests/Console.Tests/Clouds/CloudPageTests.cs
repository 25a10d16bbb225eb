using System.Formats.Tar;
using System.Net;
using System.Net.Http.Json;
using Cavra.Actors.ConsoleTests.Browser;
using Cavra.Actors.ConsoleTests.Pages;
using Microsoft.Playwright;

namespace Cavra.Actors.ConsoleTests.Clouds;

/// <summary>Tests clouds whose only endpoint is the fixture's receiver, with invented tokens. No command connects to it.</summary>
[Collection(ConsoleCollection.Name)]
public sealed class CloudPageTests(ConsoleFixture fixture)
{
    private const string Commit = "4f2a9c1d7e8b3a6f5c0d9e2b1a4c7f8e6d5b3a29";

    private const string Script = """
        #!/bin/sh
        set -eu
        service="$1"
        touch "rotated-$service"
        echo "Rotated the keys of $service, which the payment workers and the nightly settlement report read"

        """;

    [Fact]
    public async Task NewCloud_Admin_ChecksItRunsAnApprovedCommandAndRemovesIt()
    {
        await SaveTokenAsync("edge-write");
        await using var admin = await fixture.SignInWithRolesAsync("clara", "admin", "operator");
        // The browser logs an error for the request that this test deliberately makes invalid.
        admin.IsExpectedError = error => error.Contains("/api/v1/clouds/edge", StringComparison.Ordinal);
        var page = admin.Page;

        await StartAddingAsync(page, "edge", "other", "edge-write");
        await GetButton(page, "Add").ClickAsync();
        await Assertions.Expect(page.GetByLabel("Endpoints")).ToHaveAttributeAsync("aria-invalid", "true");
        await page.GetByLabel("Endpoints").FillAsync(fixture.Receiver.Target);
        await page.GetByLabel("Programs").FillAsync("touch");
        await page.GetByLabel("Token variable").FillAsync("EDGE_TOKEN");
        await page.GetByLabel("Variables").FillAsync("EDGE_ZONE=north");
        await GetButton(page, "Add").ClickAsync();
        await GetButton(page, "Check connection").ClickAsync();
        await page.GetByText("Check the programs, but not the logins, of the cloud edge").First.WaitForAsync();
        await page.GetByText("The login was not tested").First.WaitForAsync();
        await CancelIfActiveAsync(new Uri(page.Url).AbsolutePath);

        await page.GotoAsync("/");
        await page.GetByLabel("Target").FillAsync("edge");
        await page.GetByLabel("Command or query").FillAsync("touch purged && echo \"purged $EDGE_ZONE\"");
        await Assertions.Expect(page.GetByLabel("Target")).ToHaveValueAsync("cloud:edge");
        await GetButton(page, "Request approval and run").ClickAsync();
        var run = (await page.Locator(".block-output a").GetAttributeAsync("href"))!;

        await using var approver = await fixture.SignInAsync("approver");
        var approval = await OpenApprovalAsync(approver, run);
        await approval.GetByText("the write login, which can make changes").WaitForAsync();
        (await PageQualityChecker.FindProblemsAsync(approver, "console-cloud-approval")).ShouldBeEmpty();
        await approval.GetByRole(AriaRole.Button, new() { Name = "Approve", Exact = true }).ClickAsync();
        await approver.Page.GetByRole(AriaRole.Log).GetByText("purged north").WaitForAsync();

        await page.GotoAsync("/executions?text=edge");
        await page.Locator($"a[href='{run}']").First.WaitForAsync();
        await page.GotoAsync("/clouds/edge");
        await page.GetByRole(AriaRole.Region, new() { Name = "Changes to this cloud" }).Locator($"a[href='{run}']").WaitForAsync();
        (await PageQualityChecker.FindProblemsAsync(admin, "console-cloud")).ShouldBeEmpty();
        await GetButton(page, "Edit").ClickAsync();
        await page.GetByLabel("Variables").FillAsync("EDGE_ZONE=west");
        await GetButton(page, "Save").ClickAsync();
        await page.GetByRole(AriaRole.Region, new() { Name = "Details" }).GetByText("EDGE_ZONE=west").WaitForAsync();
        await RemoveAsync(page, "edge");
    }

    [Fact]
    public async Task NewCloud_OnAws_GetsTheDefaultsOfItsProvider()
    {
        await SaveTokenAsync("aws-write");
        await using var admin = await fixture.SignInAsync("admin");
        // The page can reload the cloud while it is being removed.
        admin.IsExpectedError = error => error.Contains("404", StringComparison.Ordinal);
        var page = admin.Page;

        await StartAddingAsync(page, "aws-dev", "aws", "aws-write");
        await PageQualityChecker.SaveScreenshotAsync(page, "console-cloud-form");
        (await PageQualityChecker.FindAccessibilityViolationsAsync(page, "'dialog[open]'", "console-cloud-form")).ShouldBeEmpty();
        await GetButton(page, "Add").ClickAsync();

        var details = page.GetByRole(AriaRole.Region, new() { Name = "Details" });
        await details.GetByText("*.amazonaws.com:443").WaitForAsync();
        await details.GetByText("aws sts get-caller-identity").WaitForAsync();
        await page.GotoAsync("/clouds");
        await page.GetByRole(AriaRole.Cell, new() { Name = "AWS", Exact = true }).WaitForAsync();
        (await PageQualityChecker.FindProblemsAsync(admin, "console-cloud-list")).ShouldBeEmpty();
        await page.GetByRole(AriaRole.Link, new() { Name = "aws-dev" }).ClickAsync();
        await RemoveAsync(page, "aws-dev");
    }

    [Fact]
    public async Task CommandWithFolder_Rejected_ShowsItsScriptAndIsRequestedAgainOnlyWithItsFolder()
    {
        await SaveCloudAsync("keys");
        var run = await SubmitFolderCommandAsync("cloud/keys");

        await using var approver = await fixture.SignInAsync("approver");
        var approval = await OpenApprovalAsync(approver, run);
        foreach (var text in new[] { Commit, "config/billing.yaml", "cache/", "touch \"rotated-$service\"" })
            await approval.GetByText(text).First.WaitForAsync();
        (await PageQualityChecker.FindProblemsAsync(approver, "console-folder-approval")).ShouldBeEmpty();
        await approval.GetByLabel("Comment").FillAsync("Wait for the settlement.");
        await approval.GetByRole(AriaRole.Button, new() { Name = "Reject" }).ClickAsync();

        await using var requester = await fixture.SignInAsync("operator");
        await requester.Page.GotoAsync(run);
        await GetButton(requester.Page, "Request approval again").WaitForAsync();
        (await GetButton(requester.Page, "Edit and request again").CountAsync()).ShouldBe(0);
        await PageQualityChecker.SaveScreenshotAsync(requester.Page, "console-folder-rejected");
        await GetButton(requester.Page, "Request approval again").ClickAsync();
        await requester.Page.GetByRole(AriaRole.Dialog).GetByLabel("Reason").FillAsync("The settlement has ended.");
        await GetButton(requester.Page, "Request approval").ClickAsync();
        await requester.WaitForStateAsync("Waiting for approval");
        approval = await OpenApprovalAsync(approver, run);
        await approval.GetByRole(AriaRole.Button, new() { Name = "Approve", Exact = true }).ClickAsync();
        await requester.Page.GetByRole(AriaRole.Log).GetByText("Rotated the keys of billing").WaitForAsync();
    }

    [Fact]
    public async Task NotebookBlock_GivenACloud_NamesItAndRunsOnIt()
    {
        await SaveCloudAsync("notes");
        using var http = fixture.Installation.CreateClient();
        const string Markdown = "# Notes\n\n```bash\nuname\n```\n\n```bash\n# target: cloud/notes\nuname -r\n```\n";
        var investigation = new { ticket_id = "INC-CLOUD", environment = "dev", page = Markdown };
        var opened = await ReadAsync(http.PostAsJsonAsync("/api/v1/investigations", investigation));
        await using var person = await fixture.SignInAsync("operator");
        await person.Page.GotoAsync($"/investigations/{opened.GetProperty("investigation_id")}");
        var block = person.Page.GetByRole(AriaRole.Region, new() { Name = "Block 1" });
        var targetedBlock = person.Page.GetByRole(AriaRole.Region, new() { Name = "Block 2" });

        await targetedBlock.GetByText("cloud notes").WaitForAsync();
        await block.GetByRole(AriaRole.Button, new() { Name = "Edit" }).ClickAsync();
        await block.GetByLabel("Cloud for this block").FillAsync("notes");
        await block.GetByText("cloud notes").WaitForAsync();
        await block.GetByRole(AriaRole.Button, new() { Name = "Run (read-only)" }).ClickAsync();

        await block.Locator(".block-output a").ClickAsync();
        await person.WaitForStateAsync("Completed");
        await person.Page.GetByText("cloud notes").First.WaitForAsync();
    }

    [Fact]
    public async Task FailedCommand_CloudsUrlIsNotAnEndpoint_SaysThatCavraBlocksIt()
    {
        await SaveCloudAsync("moved", new() { ["AWS_ENDPOINT_URL"] = fixture.Address.AbsoluteUri });
        using var requester = fixture.Installation.CreateClient("operator");
        var run = await ReadAsync(requester.PostAsJsonAsync("/api/v1/commands", new { command = "touch missing/file", target = "cloud/moved" }));
        await using var approver = await fixture.SignInAsync("approver");
        var approval = await OpenApprovalAsync(approver, $"/executions/{run.GetProperty("session_id")}");

        await approval.GetByRole(AriaRole.Button, new() { Name = "Approve", Exact = true }).ClickAsync();

        await approver.Page.GetByText($":{fixture.Address.Port} is not one of the cloud's endpoints, so Cavra blocks").First.WaitForAsync();
        await PageQualityChecker.SaveScreenshotAsync(approver.Page, "console-cloud-blocked");
    }

    private static ILocator GetButton(IPage page, string name) => page.GetByRole(AriaRole.Button, new() { Name = name, Exact = true });

    private static async Task StartAddingAsync(IPage page, string name, string provider, string credential)
    {
        await page.GotoAsync("/clouds");
        await GetButton(page, "Add cloud").ClickAsync();
        await page.GetByLabel("Name", new() { Exact = true }).FillAsync(name);
        await page.GetByLabel("Provider").SelectOptionAsync(provider);
        await page.GetByLabel("Write credential").SelectOptionAsync(credential);
    }

    private static async Task RemoveAsync(IPage page, string name)
    {
        await GetButton(page, "Remove").ClickAsync();
        await page.GetByRole(AriaRole.Dialog).GetByRole(AriaRole.Button, new() { Name = "Remove" }).ClickAsync();
        await GetButton(page, "Add cloud").WaitForAsync();
        await Assertions.Expect(page.GetByRole(AriaRole.Link, new() { Name = name, Exact = true })).ToHaveCountAsync(0);
    }

    private static async Task<ILocator> OpenApprovalAsync(BrowserUser approver, string run)
    {
        await approver.Page.GotoAsync(run);
        return approver.Page.GetByRole(AriaRole.Region, new() { Name = "Approval" });
    }

    private static async Task<JsonElement> ReadAsync(Task<HttpResponseMessage> request)
    {
        using var response = await request;
        response.IsSuccessStatusCode.ShouldBeTrue(await response.Content.ReadAsStringAsync());
        return await response.Content.ReadFromJsonAsync<JsonElement>();
    }

    private static ByteArrayContent CreateContent(byte[] bytes) => new(bytes) { Headers = { ContentType = new("application/octet-stream") } };

    private static byte[] CreateArchive()
    {
        using var archive = new MemoryStream();
        using var script = new MemoryStream(Encoding.UTF8.GetBytes(Script));
        using (var writer = new TarWriter(archive, leaveOpen: true))
        {
            const UnixFileMode Mode = UnixFileMode.UserRead | UnixFileMode.UserExecute;
            writer.WriteEntry(new PaxTarEntry(TarEntryType.RegularFile, "rotate-keys.sh") { DataStream = script, Mode = Mode });
        }

        return archive.ToArray();
    }

    private async Task SaveTokenAsync(string id)
    {
        using var admin = fixture.Installation.CreateClient("admin");
        using var token = CreateContent("an-invented-token"u8.ToArray());
        await ReadAsync(admin.PutAsync(new Uri($"/api/v1/credentials/{id}?scope=dev", UriKind.Relative), token));
    }

    /// <summary>A run that waits for approval would keep its place on the shared worker.</summary>
    private async Task CancelIfActiveAsync(string run)
    {
        using var http = fixture.Installation.CreateClient("operator");
        using var response = await http.PostAsJsonAsync($"/api/v1{run}/cancel", new { reason = "The test has ended." });
        response.StatusCode.ShouldBeOneOf(HttpStatusCode.OK, HttpStatusCode.Accepted, HttpStatusCode.Conflict);
    }

    private async Task SaveCloudAsync(string name, Dictionary<string, string>? variables = null)
    {
        await SaveTokenAsync($"{name}-write");
        using var admin = fixture.Installation.CreateClient("admin");
        var cloud = new
        {
            environment = "dev",
            provider = "other",
            endpoints = new[] { fixture.Receiver.Target },
            programs = new List<string> { "touch" },
            write_credential = $"{name}-write",
            token_variable = "SERVICE_TOKEN",
            variables = variables ?? [],
        };
        await ReadAsync(admin.PutAsJsonAsync($"/api/v1/clouds/{name}", cloud));
    }

    /// <summary>Submits a command as the CLI does, and returns the URL of its run.</summary>
    private async Task<string> SubmitFolderCommandAsync(string target)
    {
        using var requester = fixture.Installation.CreateClient("operator");
        using var archive = CreateContent(CreateArchive());
        var upload = await ReadAsync(requester.PostAsync(new Uri("/api/v1/input-files?name=ops.tar", UriKind.Relative), archive));
        var folder = new
        {
            name = "ops",
            sha256 = upload.GetProperty("sha256").GetString(),
            commit = Commit,
            uncommitted = new List<string> { "rotate-keys.sh", "config/billing.yaml" },
            omitted = new List<string> { ".env", "cache/" },
        };
        var command = new { command = "./rotate-keys.sh billing", target, folder, reason = "Quarterly key rotation" };
        var run = await ReadAsync(requester.PostAsJsonAsync("/api/v1/commands", command));
        return $"/executions/{run.GetProperty("session_id")}";
    }
}

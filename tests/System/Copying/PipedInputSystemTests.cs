using System.Security.Cryptography;
using Cavra.Actors.SystemTests.Hosts;

namespace Cavra.Actors.SystemTests.Copying;

/// <summary>Pipes data to and from hosts in prod, with real SSH and sudo. The host <c>signed</c> has a certificate login.</summary>
[Collection(NginxHostCollection.Name)]
public sealed class PipedInputSystemTests
{
    private readonly NginxHostFixture _site;
    private readonly PipingCli _cli;

    public PipedInputSystemTests(NginxHostFixture site)
    {
        Assert.SkipWhen(NginxHostFixture.SkipReason is not null, NginxHostFixture.SkipReason ?? "");
        _site = site;
        _cli = new(site.Installation) { Decide = site.ApproveWithoutWaitingAsync };
    }

    [Theory]
    [InlineData("web-1")]
    [InlineData("signed")]
    public async Task BinaryInput_ArrivesIntact_AndAReadOfItNeedsNoApproval(string host)
    {
        var data = RandomNumberGenerator.GetBytes(Actors.Sessions.PipedInput.MaxMemoryBytes + Actors.Sessions.FileCopy.ChunkBytes);

        var result = await _cli.RunAsync(data, host, "--", "sha256sum");

        result.Text.ShouldContain(Convert.ToHexStringLower(SHA256.HashData(data)));
        result.Run.ShouldBeNull();
        (await _site.RunOnWebAsync("ls -d /tmp/cavra.*/stdin /dev/shm/cavra.* 2>/dev/null || true")).ShouldBeEmpty();
    }

    [Fact]
    public async Task TextForAFile_HasADiffAndAnUndo_ThatViewersCannotRead()
    {
        await _site.RunOnWebAsync("echo workers 4 >/etc/piped.conf");
        var request = "";
        _cli.Decide = async run =>
        {
            request = await _site.RunCliAsync("approvals", $"{run}");
            await _site.ApproveWithoutWaitingAsync(run);
        };

        var result = await _cli.RunAsync("workers 8\n"u8.ToArray(), "signed", "--become", "root", "--", "cat >/etc/piped.conf");

        result.Code.ShouldBe(0, result.Text);
        request.ReplaceLineEndings(" ").ShouldMention("-workers 4 ... +workers 8");
        (await _cli.ReadAsync("viewer", $"executions?ticket_id={_cli.Ticket}")).ShouldNotContain("workers 8");
        (await _site.RunOnWebAsync("cat /etc/piped.conf")).ShouldBe("workers 8");
        var undo = await _site.UndoAsync(result.Run!.Value);
        await _site.ApproveAsync(undo, "completed");
        (await _site.RunOnWebAsync("cat /etc/piped.conf")).ShouldBe("workers 4");
        foreach (var run in (long[])[result.Run.Value, undo])
        {
            (await _cli.ReadAsync("operator", $"executions/{run}/events")).ShouldContain("workers 8");
            foreach (var path in (string[])[$"executions/{run}", $"executions/{run}/events", $"approvals?state=all&session_id={run}"])
                (await _cli.ReadAsync("viewer", path)).ShouldNotContain("workers 8");
        }
    }

    [Fact]
    public async Task InputThatIsReplacedAfterTheRequest_IsNeitherShownNorUsed()
    {
        var documents = "";
        _cli.Decide = async run =>
        {
            var view = System.Text.Json.Nodes.JsonNode.Parse(await _cli.ReadAsync("operator", $"executions/{run}"))!;
            var id = view["steps"]!.AsArray()[^1]!["files"]![0]!["input"]!.ToString()[Actors.Sessions.PipedInput.InputPrefix.Length..];
            using var client = _site.Installation.CreateClient("operator");
            using var content = new ByteArrayContent("swapped\n"u8.ToArray()) { Headers = { ContentType = new("application/octet-stream") } };
            (await client.PutAsync(new Uri($"/api/v1/uploads/{id}", UriKind.Relative), content)).EnsureSuccessStatusCode().Dispose();
            documents = await _cli.ReadAsync("approver", $"executions/{run}/documents");
            await _site.ApproveWithoutWaitingAsync(run);
        };

        await _cli.RunAsync("as seen\n"u8.ToArray(), "web-1", "--no-diff", "--", "tee", "/tmp/swapped.conf");

        documents.ShouldMention("not the requested content");
        (await _site.RunOnWebAsync("cat /tmp/swapped.conf 2>/dev/null || true")).ShouldNotContain("swapped");
    }
}

using System.Text.Json.Nodes;
using Cavra.Actors.Cli;
using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Receivers;

namespace Cavra.Actors.SystemTests.Notifications;

/// <summary>Every line of the edited files has a word that is unique to its test, and that masking does not recognize.</summary>
public sealed class SlackPrivateEditTests : IClassFixture<SlackHostFixture>
{
    private const string RootOnly = "chmod 600 app.conf";
    private const string GroupOnly = "chgrp deploy app.conf; chmod 640 app.conf";
    private const string PrivateFolder = "chgrp deploy .; chmod 750 .";
    private const string Public = "true";
    private static readonly Poller Poller = new(TimeSpan.FromMinutes(1), TimeSpan.FromMilliseconds(200));
    private static int _testCount = 100;
    private readonly int _number = Interlocked.Increment(ref _testCount);
    private readonly SlackHostFixture _site;

    public SlackPrivateEditTests(SlackHostFixture site)
    {
        Assert.SkipWhen(SlackHostFixture.SkipReason is not null, SlackHostFixture.SkipReason ?? "");
        _site = site;
    }

    private string Word => $"walrus{_number}";

    private string Folder => $"/etc/shop{_number}";

    private string Ticket => $"EDIT-{_number}";

    [Theory]
    [InlineData(Public, "sudo sed -i s/WORD-2/WORD-9/ DIR/app.conf")]
    [InlineData(RootOnly, "sudo sed -i s/WORD-2/WORD-9/ DIR/app.conf")]
    [NightlyData(GroupOnly, "sudo sed -i s/WORD-2/WORD-9/ DIR/*.conf")]
    [InlineData(RootOnly, "echo WORD | sudo tee -a DIR/app.conf")]
    [NightlyData(GroupOnly, "echo WORD | sudo tee DIR/app.conf")]
    [NightlyData(RootOnly, "sudo sh -c 'echo WORD >>DIR/app.conf'")]
    [NightlyData(RootOnly, "sudo sh -c 'echo WORD >DIR/app.conf'")]
    [InlineData(PrivateFolder, "echo WORD | sudo tee DIR/new.conf")]
    [InlineData(RootOnly, "echo WORD | sudo tee -a $(ls DIR/app.conf)")]
    public async Task Command_IsRejected_ReachesSlackOnlyIfItsFileIsPublic(string access, string command)
    {
        await CreateFileAsync(access);
        command = command.Replace("WORD", Word, StringComparison.Ordinal).Replace("DIR", Folder, StringComparison.Ordinal);

        await RejectAsync(RequestAsync("do", "--hosts", "web-1", command), access);
    }

    [Theory]
    [NightlyData(Public)]
    [InlineData(GroupOnly)]
    [NightlyData(PrivateFolder)]
    public async Task Edit_IsRejected_ReachesSlackOnlyIfItsFileIsPublic(string access)
    {
        await CreateFileAsync(access);

        await RejectAsync(RequestAsync("edit", $"web-1:{Folder}/app.conf"), access);
    }

    [Theory]
    [InlineData(RootOnly, "app.conf")]
    [InlineData(PrivateFolder, "new.conf")]
    public async Task Upload_ToAPrivateFile_StaysOutOfSlack(string access, string name)
    {
        await CreateFileAsync(access);
        var local = Path.Combine(_site.Installation.Data.Root, "upload.conf");
        await File.WriteAllTextAsync(local, $"{Word}-1\n{Word}-9\n");

        await RejectAsync(RequestAsync("cp", local, $"web-1:{Folder}/{name}", "--become", "root"), access);
    }

    [Theory]
    [NightlyData(Public)]
    [InlineData(GroupOnly)]
    public async Task Undo_OfACommand_ReachesSlackOnlyIfItsFileIsPublic(string access)
    {
        await CreateFileAsync(access);
        var change = RequestAsync("do", "--hosts", "web-1", $"sudo sed -i s/{Word}-2/{Word}-9/ {Folder}/app.conf");
        var run = await WaitForRequestAsync(change);
        await _site.RunCliAsync("approve", run);
        await change;

        await RejectAsync(RequestAsync("run", "undo", run), access);
    }

    [Theory]
    [NightlyData(Public)]
    [InlineData(PrivateFolder)]
    public async Task Runbook_CreatesAFile_ReachesSlackOnlyIfItIsPublic(string access)
    {
        await CreateFileAsync(access);
        using var client = new RetryingSessionClient(_site.Installation);
        var step = $"name: Write, command: 'echo {Word} >{Folder}/new.conf', shell: true, become: root, preview: auto, rollback: auto";
        await client.PutRunbookAsync($"rb-{_number}", $"hosts: web-1\nsteps: [{{{step}}}]");

        await RejectAsync(RequestAsync("run", "start", $"rb-{_number}", "--profile", "prod-standard"), access);
    }

    [Theory]
    [InlineData(11, true)]
    [InlineData(12, false)]
    public async Task RollingUpdate_HasButtonsOnlyIfTheMessageShowsEveryCommand(int hostCount, bool hasButtons)
    {
        var hosts = Enumerable.Range(1, hostCount).Select(index => $"n{_number}-{index:00}").ToList();
        string[] add = ["host", "add", "--user", "deploy", "--env", "prod", "--yes", "--key-file", _site.Hosts.KeyFile];
        await _site.RunCliAsync([.. add, .. hosts.Select(host => $"{host}={_site.Hosts["web-1"].Address}")]);
        using var client = new RetryingSessionClient(_site.Installation);
        await client.PutRunbookAsync($"rb-{_number}", $$$"""
            steps:
              - hosts: n{{{_number}}}-*
                steps: [{name: Mark, command: [touch, "/tmp/{{host.name}}"], rollback: {command: ["true"]}}]
            """);

        var run = await client.StartSessionAsync(Ticket, $"rb-{_number}", "prod-standard");

        var message = await _site.Slack.WaitForCallAsync(SlackSetup.Channel, "chat.postMessage", $"Run {run} for {Ticket}");
        (await _site.RunCliAsync("run", "show", $"{run}")).ShouldContain($"touch /tmp/{hosts[^1]}");
        (SlackStandIn.FindButtonValue(message) is not null).ShouldBe(hasButtons, message.ToJsonString());
    }

    private async Task CreateFileAsync(string access) =>
        await _site.Hosts.RunCommandAsync("web-1", $"sudo sh -ec 'umask 022; mkdir {Folder}; cd {Folder}; seq -f {Word}-%g 3 >app.conf; {access}'");

    private async Task<(int Code, string Output)> RequestAsync(params string[] arguments)
    {
        using var output = new StringWriter(CultureInfo.InvariantCulture);
        var root = _site.Installation.Data.Root;
        var context = new CliContext
        {
            Out = output,
            Error = output,
            In = TextReader.Null,
            GetVariable = name => name switch { "CAVRA_DATA" or "HOME" => root, "EDITOR" => "sed -i s/-2/-9/", _ => null },
            CurrentDirectory = root,
        };
        var start = arguments[0] == "run" ? 2 : 1;
        var code = await CliApplication.RunAsync([.. arguments[..start], "--ticket", Ticket, .. arguments[start..]], context);
        return (code, output.ToString());
    }

    private async Task<string> WaitForRequestAsync(Task<(int Code, string Output)> requester)
    {
        JsonNode? request = null;
        await Poller.UntilAsync(async () =>
        {
            if (requester.IsCompleted) (await requester).Code.ShouldBe(0, (await requester).Output);
            var pending = JsonNode.Parse(await _site.RunCliAsync("approvals", "-o", "json"))!["items"]!.AsArray();
            request = pending.FirstOrDefault(item => $"{item!["ticket_id"]}" == Ticket);
            return request is not null;
        });
        return $"{request!["session_id"]}";
    }

    private async Task RejectAsync(Task<(int Code, string Output)> requester, string access)
    {
        var run = await WaitForRequestAsync(requester);
        var message = await _site.Slack.WaitForCallAsync(SlackSetup.Channel, "chat.postMessage", $"Run {run} for {Ticket}");
        await Poller.UntilAsync(() => ReadWebhook().Contains($"Run {run} for {Ticket}", StringComparison.Ordinal));

        var objection = $"objection-{_number}";
        await _site.RunCliAsync("reject", run, "--comment", objection);
        await _site.Slack.WaitForCallAsync(SlackSetup.Channel, "chat.update", objection);
        await _site.Slack.WaitForCallAsync(SlackSetup.Channel, "chat.postMessage", $"run {run} for {Ticket}");
        await Poller.UntilAsync(() => ReadWebhook().Contains($"run {run} for {Ticket}", StringComparison.Ordinal));
        await _site.RunCliAsync("run", "cancel", run, "--reason", "rejected");
        await requester;

        var isPublic = access == Public;
        _site.Slack.Calls.Any(call => call.ToJsonString().Contains(Word, StringComparison.Ordinal)).ShouldBe(isPublic, message.ToJsonString());
        ReadWebhook().Contains(Word, StringComparison.Ordinal).ShouldBe(isPublic);
        (SlackStandIn.FindButtonValue(message) is not null).ShouldBe(isPublic, message.ToJsonString());
    }

    private string ReadWebhook() => string.Concat(_site.Webhook.Requests.Select(request => request.Body));
}

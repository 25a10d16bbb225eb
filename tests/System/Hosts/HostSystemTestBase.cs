using System.Net.Http.Json;
using System.Text.Json.Nodes;
using Cavra.Actors.Cli;
using Cavra.Actors.Testing;

namespace Cavra.Actors.SystemTests.Hosts;

/// <summary>Requests, approves and undoes changes in prod. Each derived class has its own server and hosts, so the classes run in parallel.</summary>
public abstract class HostSystemTestBase : IClassFixture<NginxHostFixture>
{
    private protected const string ListState = "sha256sum /etc/nginx/*; curl -s --noproxy '*' localhost; systemctl show -p MainPID nginx";
    private protected const string UnknownCheck = "/srv/check-settings";
    private protected static readonly Poller JobPoller = new(TimeSpan.FromMinutes(3), TimeSpan.FromMilliseconds(100));

    protected HostSystemTestBase(NginxHostFixture site)
    {
        Assert.SkipWhen(NginxHostFixture.SkipReason is not null, NginxHostFixture.SkipReason ?? "");
        Site = site;
    }

    private protected NginxHostFixture Site { get; }

    private protected string Ticket { get; } = $"JOB-{Guid.NewGuid():N}";

    /// <summary>Runs the commands as one approved run of the test's ticket.</summary>
    private protected async Task<long> ChangeAsync(string hosts, string[] commands, string? rollback = null, string state = "completed")
    {
        var run = await StartChangeAsync(hosts, commands, rollback);
        await Site.ApproveAsync(run, state);
        return run;
    }

    private protected async Task<long> StartChangeAsync(string hosts, string[] commands, string? rollback = null)
    {
        var body = Describe(commands[0]);
        body["then"] = new JsonArray([.. commands.Skip(1).Select(Describe)]);
        body["ticket_id"] = Ticket;
        body["diff"] = true;
        using var response = await Site.Client.SendWithoutRetryAsync(HttpMethod.Post, "/api/v1/commands", body);
        var text = await response.Content.ReadAsStringAsync();
        return JsonNode.Parse(text)!["session_id"].ShouldNotBeNull(text).GetValue<long>();

        JsonObject Describe(string command) =>
            new() { ["command"] = command, ["hosts"] = new JsonArray([.. hosts.Split().Select(host => JsonValue.Create(host))]), ["rollback"] = rollback };
    }

    private protected async Task<long> SubmitCommandAsync(string command, string host, JsonObject? fields = null, string? preference = null)
    {
        using var http = Site.Installation.CreateClient();
        if (preference is not null)
            http.DefaultRequestHeaders.Add("Prefer", preference);
        fields ??= [];
        fields["command"] = command;
        fields["hosts"] = new JsonArray(host);
        fields["ticket_id"] ??= $"TYPED-{Guid.NewGuid():N}";
        using var response = await http.PostAsJsonAsync("/api/v1/commands", fields);
        var body = await response.Content.ReadAsStringAsync();
        return JsonNode.Parse(body)!["session_id"].ShouldNotBeNull(body).GetValue<long>();
    }

    /// <summary>Starts <c>cavra do</c>, and waits until its run asks for approval.</summary>
    private protected async Task<(string Run, Task<int> Exit)> TypeAsync(TextWriter output, params string[] arguments)
    {
        var ticket = $"TYPED-{Guid.NewGuid():N}";
        var data = Site.Installation.Data.Root;
        var exit = CliApplication.RunAsync(["do", "--ticket", ticket, .. arguments], new CliContext
        {
            Out = output,
            Error = TextWriter.Null,
            In = TextReader.Null,
            GetVariable = name => name == "CAVRA_DATA" ? data : null,
            CurrentDirectory = data,
        });
        JsonNode? request = null;
        await JobPoller.UntilAsync(async () =>
        {
            var requests = JsonNode.Parse(await Site.RunCliAsync("approvals", "-o", "json"))!["items"]!.AsArray();
            request = requests.FirstOrDefault(item => item!["ticket_id"]!.ToString() == ticket);
            return request is not null || exit.IsCompleted;
        });
        return (request.ShouldNotBeNull()["session_id"]!.ToString(), exit.WaitAsync(TimeSpan.FromMinutes(2)));
    }

    private protected async Task<(int Code, string Output)> EditAsync(string editor, params string[] arguments)
    {
        using var output = new StringWriter(CultureInfo.InvariantCulture);
        var root = Site.Installation.Data.Root;
        var context = new CliContext
        {
            Out = output,
            Error = output,
            In = TextReader.Null,
            GetVariable = name => name switch { "CAVRA_DATA" or "HOME" => root, "EDITOR" => editor, _ => null },
            CurrentDirectory = root,
        };
        var code = await CliApplication.RunAsync(["edit", .. arguments, "--ticket", "EDIT-1"], context).WaitAsync(TimeSpan.FromMinutes(4));
        return (code, output.ToString());
    }

    private protected async Task<long> FindWaitingRunAsync<T>(Task<T> requester, string title)
    {
        JsonNode? request = null;
        await JobPoller.UntilAsync(async () =>
        {
            if (requester.IsCompleted)
                Assert.Fail($"ended without asking: {await requester}");
            var pending = JsonNode.Parse(await Site.RunCliAsync("approvals", "-o", "json"))!["items"]!.AsArray();
            request = pending.FirstOrDefault(item => item!["title"]!.ToString().StartsWith(title, StringComparison.Ordinal));
            return request is not null;
        });
        return request!["session_id"]!.GetValue<long>();
    }

    /// <summary>Creates a folder, and a program that removes the files in its arguments without Cavra knowing.</summary>
    private protected async Task<string> CreateJobFolderAsync(string setup, string owner = "deploy")
    {
        var folder = $"/srv/{Ticket}";
        await Site.RunOnWebAsync($$"""
            set -e; mkdir -p {{folder}}; cd {{folder}}
            printf '#!/bin/sh\nrm -f "$@"\n' >{{UnknownCheck}}; chmod 755 {{UnknownCheck}}
            {{setup}}
            find {{folder}} ! -name rooted.conf -exec chown -h {{owner}}: {} +
            """);
        return folder;
    }

    private protected async Task<long> UndoAsync(params string[] selectionIds)
    {
        var started = await PostUndoAsync("undo", new() { ["also_undo"] = new JsonArray([.. selectionIds.Select(id => JsonValue.Create(id))]) });
        var undo = started["session_id"].ShouldNotBeNull(started.ToJsonString()).GetValue<long>();
        await Site.ApproveAsync(undo, "completed");
        return undo;
    }

    private protected async Task<JsonNode> PostUndoAsync(string route, JsonObject body)
    {
        body["ticket_id"] = Ticket;
        using var response = await Site.Client.SendWithoutRetryAsync(HttpMethod.Post, $"/api/v1/executions/{route}", body);
        return JsonNode.Parse(await response.Content.ReadAsStringAsync())!;
    }

    private protected Task<string> ReadConsumerStateAsync() => Site.RunOnWebAsync("systemctl is-active consumer || true");
}

using System.Diagnostics;
using System.Net.Http.Json;
using System.Text.Json.Nodes;
using Cavra.Actors.Cli;
using Cavra.Actors.SystemTests.Wrap;

namespace Cavra.Actors.SystemTests.Callers;

/// <summary>The ways in which a command reaches Cavra.</summary>
internal enum Door
{
    Do,
    Api,
    Console,
    Shell,
    Wrap,
    Mcp,
    Yaml,
    Markdown,
    TypedFolder,
    RunbookFolder,
}

/// <summary>Sends a command through one door, with no optional field except a ticket. Each method returns what the caller is told.</summary>
internal sealed class DoorSender(DoorFixture site, Door door, string ticket, bool isSql)
{
    private readonly string _target = isSql ? DoorFixture.GetDatabase(door) : DoorFixture.GetHost(door);
    private readonly string _targetField = isSql ? "database" : "hosts";
    private readonly string _runbook = $"rb-{ticket}";
    private readonly string _folder = Directory.CreateDirectory(Path.Combine(site.Installation.Data.Root, ticket)).FullName;

    internal Task<string> SendAsync(string command) => door switch
    {
        Door.Do when isSql => RunCliAsync("", "sql", _target, command, "--ticket", ticket),
        Door.Do => RunCliAsync("", "do", "--ticket", ticket, "--hosts", _target, command),
        Door.Api or Door.Console => PostCommandAsync(command),
        Door.Shell => RunCliAsync($"{command}\n:submit\n", "shell", _target, "--ticket", ticket),
        Door.Wrap => WrapAsync(command),
        Door.Mcp => CallToolAsync(command),
        Door.Yaml => StartRunbookAsync("yaml", $"{_targetField}: {_target}\nsteps: [{(isSql ? "sql" : "command")}: {Quote(command)}]\n"),
        Door.Markdown => StartRunbookAsync(
            "md", $"---\nrunbook: {{id: {_runbook}, {_targetField}: {_target}}}\n---\n# Repair\n\n```{(isSql ? "sql" : "sh")}\n{command}\n```\n"),
        Door.TypedFolder => RunCliAsync("", "do", "--ticket", ticket, "--hosts", _target, "--folder", WriteScript(command), "./run.sh"),
        _ => StartRunbookAsync("yaml", $"hosts: {_target}\nsteps: [{{command: [./run.sh], folder: {WriteScript(command)}}}]\n"),
    };

    internal async Task<string> PostAsync(string path, object body, params (string Name, string Value)[] headers)
    {
        using var http = site.Installation.CreateClient();
        foreach (var (name, value) in headers)
            http.DefaultRequestHeaders.Add(name, value);
        using var response = await http.PostAsJsonAsync(path, body);
        return await response.Content.ReadAsStringAsync();
    }

    private static string Quote(string text) => JsonSerializer.Serialize(text);

    private JsonObject DescribeCommand(string command) =>
        new() { ["command"] = command, [_targetField] = isSql ? _target : new JsonArray(_target) };

    private Task<string> PostCommandAsync(string command)
    {
        var body = DescribeCommand(command);
        body["ticket_id"] = ticket;
        if (door == Door.Api)
            return PostAsync("/api/v1/commands", body);

        // The console's command box adds these.
        body["diff"] = true;
        return PostAsync("/api/v1/commands", body, ("Prefer", "attended, inline-previews"));
    }

    private Task<string> CallToolAsync(string command)
    {
        JsonObject arguments = isSql
            ? new() { ["database"] = _target, ["sql"] = command }
            : new() { ["commands"] = new JsonArray(DescribeCommand(command)) };
        arguments["reason"] = "repair";
        arguments["ticket_id"] = ticket;
        var call = new { jsonrpc = "2.0", id = 1, method = "tools/call", @params = new { name = isSql ? "run_sql" : "run_commands", arguments } };
        return PostAsync("/mcp", call, ("Accept", "application/json, text/event-stream"));
    }

    private async Task<string> StartRunbookAsync(string extension, string text)
    {
        var file = Path.Combine(_folder, $"{_runbook}.{extension}");
        await File.WriteAllTextAsync(file, text);
        var saved = await RunCliAsync("", "runbook", "apply", file);
        return saved + await PostAsync("/api/v1/executions", new { runbook_id = _runbook, ticket_id = ticket, environment = "prod" });
    }

    /// <summary>Returns the name of the script's folder.</summary>
    private string WriteScript(string command)
    {
        var script = Path.Combine(Directory.CreateDirectory(Path.Combine(_folder, "scripts")).FullName, "run.sh");
        File.WriteAllText(script, $"#!/bin/bash\n{command}\n");
        File.SetUnixFileMode(script, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        return "scripts";
    }

    private async Task<string> RunCliAsync(string input, params string[] arguments)
    {
        using var output = new StringWriter(CultureInfo.InvariantCulture);
        await CliApplication.RunAsync(arguments, new CliContext
        {
            Out = output,
            Error = output,
            In = new StringReader(input),
            GetVariable = name => name switch { "CAVRA_DATA" => site.Installation.Data.Root, "HOME" => _folder, _ => null },
            CurrentDirectory = _folder,
        });
        return output.ToString();
    }

    private async Task<string> WrapAsync(string command)
    {
        var start = new ProcessStartInfo("dotnet", [WrappedProgram.Cli, "wrap", "--", "ssh", _target, command])
        {
            WorkingDirectory = _folder,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            UseShellExecute = false,
        };
        foreach (var name in (string[])["SSH_AUTH_SOCK", "XDG_CONFIG_HOME", "XDG_CACHE_HOME", "CAVRA_API", "CAVRA_TOKEN", "CAVRA_CONTEXT"])
            start.Environment.Remove(name);
        start.Environment["CAVRA_DATA"] = site.Installation.Data.Root;
        start.Environment["CAVRA_TICKET"] = ticket;
        start.Environment["HOME"] = _folder;
        using var process = Process.Start(start)!;
        process.StandardInput.Close();
        try
        {
            var streams = Task.WhenAll(process.StandardOutput.ReadToEndAsync(), process.StandardError.ReadToEndAsync());
            return string.Concat(await streams.WaitAsync(DoorCall.Timeout));
        }
        finally
        {
            process.Kill(entireProcessTree: true);
        }
    }
}

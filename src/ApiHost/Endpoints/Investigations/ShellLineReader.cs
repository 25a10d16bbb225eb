using System.Collections.Concurrent;
using System.Security.Cryptography;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.Application.Registries;
using Cavra.Actors.Identity;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.ApiHost.Endpoints.Investigations;

/// <summary>Reads a command's <c>shell</c> field, and loads the state that it refers to.</summary>
internal sealed class ShellLineReader(IGrainFactory grains)
{
    private const int MaxNameLength = 64;
    private const int MaxPathLength = 1024;
    private const int MaxCachedStates = 256;

    // Every read at a prompt refers to the same finished run, whose grain is no longer active.
    private readonly ConcurrentDictionary<(long Run, int Step), ShellView> _finished = [];

    public static ShellLineRef? Read(JsonBody command) => command.ReadObject(
        "shell", "Runs the command as a line of a shell on its hosts: without 'set -e', and in the state that earlier lines have left",
        body => new ShellLineRef(body.ReadName("name", "Your name for the shell", MaxNameLength, required: true) ?? "")
        {
            AfterRun = body.ReadSessionId("after_run", required: false),
            AfterStep = body.ReadInt32("after_step", "The step of that run after which the shell continues (default: 1)", 1, int.MaxValue) ?? 1,
            Status = body.ReadInt32("status", "The value of $? (default: the exit code of the previous command in this request)", 0, byte.MaxValue),
            Directory = ReadPath(body, "directory", "The absolute path at which the shell's first line starts (default: where the shell was)"),
            Home = ReadPath(body, "home", "The user's home directory, for previews after a cd"),
            IsLogin = body.Flag("login", "Whether approved commands get the variables of the user's login profile") == true,
        });

    public async ValueTask<EditResult<AdHocCommand>> LoadStatesAsync(Actor actor, AdHocCommand request)
    {
        var commands = new List<AdHocCommand>();
        foreach (var command in request.GetAllCommands())
        {
            if (command is not { Shell: { } shell, Hosts.IsEmpty: false })
                return EditResult<AdHocCommand>.ForInvalidField("shell", "requires 'hosts', and must be set for all commands or none");
            // State never passes to another person.
            var owner = Encoding.UTF8.GetBytes(string.Join('\0', actor.Tenant.Value, actor.Subject, shell.Name));
            var scope = "prompt/" + Convert.ToHexStringLower(SHA256.HashData(owner));
            var earlier = shell.AfterRun is { } run ? await FindAsync(run, shell.AfterStep) : new() { Scope = scope };
            if (earlier?.Scope != scope)
                return EditResult<AdHocCommand>.ForInvalidField("shell.after_run", "must be one of your own runs in this shell");
            commands.Add(command with { Shell = shell with { Name = scope, States = earlier.States } });
        }
        return new(commands[0] with { Then = [.. commands.Skip(1)] });
    }

    private static string? ReadPath(JsonBody body, string name, string description)
    {
        var path = body.ReadString(name, description, MaxPathLength);
        if (path is not null && (!path.StartsWith('/') || path.Any(char.IsControl) || path.Contains("{{", StringComparison.Ordinal)))
            body.Fail(name, "must be an absolute path without control characters or '{{'");
        return path;
    }

    private async ValueTask<ShellView?> FindAsync(long run, int step)
    {
        if (_finished.TryGetValue((run, step), out var cached))
            return cached;
        var view = await grains.GetGrain<IExecutionSession>(run).GetViewAsync();
        var shell = view?.Steps.ElementAtOrDefault(step - 1)?.Shell;
        if (_finished.Count >= MaxCachedStates)
            _finished.Clear();
        if (shell is not null && view!.State is SessionState.Completed or SessionState.Failed or SessionState.Cancelled)
            _finished[(run, step)] = shell;
        return shell;
    }
}

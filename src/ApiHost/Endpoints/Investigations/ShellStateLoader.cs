using System.Collections.Concurrent;
using System.Security.Cryptography;
using Cavra.Actors.Application.Registries;
using Cavra.Actors.Identity;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.ApiHost.Endpoints.Investigations;

/// <summary>Loads the state that a command's <c>shell</c> field refers to.</summary>
internal sealed class ShellStateLoader(IGrainFactory grains)
{
    private const int MaxCachedStates = 256;

    // Every read at a prompt refers to the same finished run, whose grain is no longer active.
    private readonly ConcurrentDictionary<(long Run, int Step), ShellView> _finished = [];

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

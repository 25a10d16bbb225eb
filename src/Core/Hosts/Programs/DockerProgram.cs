using Cavra.Actors.CommandAnalysis.Proof;
using Cavra.Actors.Hosts.Commands;
using Cavra.Actors.Hosts.Operations;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Hosts.Programs;

/// <summary>Reads <c>docker</c>. Its operations are on services, whose targets <c>containers-save.sh</c> defines.</summary>
internal sealed class DockerProgram : IHostProgram
{
    private static readonly OptionTable ContainerOptions = new(undoOnly: "=t --time= --timeout=");
    private static readonly OptionTable PruneOptions = new("f --force --filter=", matchesOnly: "a --all --volumes");
    private static readonly OptionTable VolumeRemovalOptions = new(matchesOnly: "f --force");

    public IEnumerable<string> Names => ["docker"];

    public ProgramSet GetSet(ProgramCall call) => ProgramSet.Containers;

    public static HostOperation CreateProjectOperation(ComposeCall call, string directory) =>
        CreateOperation($"compose {call.Project}".TrimEnd() + $" in {directory}", call.Verb);

    public IEnumerable<HostOperation>? ReadOperations(ProgramCall call, OperationScope scope)
    {
        // Only the host knows which variables sudo passes on.
        if (!scope.ReadsTrees || (call.BecomeProgram is not null && call.ComposeVariables is not []))
            return null;

        // On its own, a cleanup has nothing to undo.
        if (scope.FollowsContainers && IsCleanup(call, scope))
            return [CreateOperation(ContainerItems.CleanupTarget, "prune")];
        return ListWords(call) switch
        {
            ["compose", .. var rest] => ReadProjectOperations(ComposeCall.Parse(rest, call.ComposeVariables!), scope.Directory),
            ["container", var verb, ..] => ReadContainerOperations(verb, call.Arguments[2..], scope),
            [var verb, ..] => ReadContainerOperations(verb, call.Arguments[1..], scope),
            _ => null,
        };
    }

    public ProbeCall? ReadMatches(ProgramCall call)
    {
        var variables = call.ComposeVariables ?? [];
        if (call.Variables.Length != variables.Count || (call.KeepsEnvironment && variables.Count > 0))
            return null;
        if (call.Account is not null)
            variables = [];
        return ListWords(call) switch
        {
            ["compose", .. var rest] => ReadProjectMatches(ComposeCall.Parse(rest, variables)),
            ["volume", "rm" or "remove", ..] when VolumeRemovalOptions.ParseForMatches(call.Arguments[2..]) is { } arguments =>
                CreateDeletion("docker_volumes", arguments.Operands),
            [var kind and ("volume" or "image" or "container" or "network" or "system"), "prune", ..]
                when PruneOptions.ParseForMatches(call.Arguments) is { } arguments => ReadPruneMatches(kind, arguments),
            _ => null,
        };
    }

    /// <summary>Returns no words unless all of them, and all variables, are known.</summary>
    private static string[] ListWords(ProgramCall call)
    {
        if (call.ComposeVariables is null || call.Arguments.Any(word => word.Literal is null))
            return [];
        return [.. call.Arguments.Select(word => word.Text)];
    }

    /// <summary>Returns whether the call deletes only untagged images, which spares those that are kept for an undo.</summary>
    private static bool IsCleanup(ProgramCall call, OperationScope scope) =>
        call.Arguments is [{ Text: "image" }, { Text: "prune" }, .. var options]
        && PruneOptions.ParseForOperations(options, scope, out _) is { Operands: [] };

    private static List<HostOperation>? ReadContainerOperations(string verb, ImmutableArray<HostWord> words, OperationScope scope)
    {
        if (verb is not ("start" or "stop" or "restart"))
            return null;
        if (ContainerOptions.ParseForOperations(words, scope, out _) is not { Operands: [_, ..] containers })
            return null;
        if (!containers.All(word => ComposeCall.IsPlainWord(word.Text)))
            return null;
        return [.. containers.Select(word => CreateOperation($"container {word.Text}", verb))];
    }

    private static List<HostOperation>? ReadProjectOperations(ComposeCall? call, string? directory)
    {
        if (call is null || directory is null)
            return null;
        if (call.DeletesVolumes || call.Has("--rmi"))
            throw new UnsupportedShellException("a call of docker that deletes volumes or images");
        var operation = CreateProjectOperation(call, directory);
        if (call.Has("--remove-orphans"))
            return [operation with { Source = $"{call.Verb} orphans" }];
        return [operation];
    }

    private static HostOperation CreateOperation(string target, string verb) => new(HostOperationKind.Service, target)
    {
        Name = verb switch { "up" => "restart", "down" => "stop", _ => verb },
        Source = verb,
    };

    private static ProbeCall? ReadProjectMatches(ComposeCall? compose)
    {
        if (compose is null)
            return null;
        string[] words = [compose.Project, compose.Verb, .. compose.Arguments];
        var (action, unit, enforcement) = compose.Verb switch
        {
            "up" => ("deploy", "services", MatchEnforcement.Limited),
            "pull" => ("pull", "images", MatchEnforcement.Limited),
            "down" => ("remove", "objects", MatchEnforcement.Compared),
            var verb => (verb, "services", MatchEnforcement.Compared),
        };
        return new(action, unit, "compose-probe", "compose", [.. words.Select(HostWord.FromText)], enforcement)
        {
            Compose = compose,
            UsesDocker = true,
            IsAlsoCompared = true,

            // The worker decides which earlier changes it can take into account.
            IsIndependent = true,
            Impacts = [new(HostImpacts.Service)],
        };
    }

    private static ProbeCall ReadPruneMatches(string kind, ProgramArguments arguments)
    {
        var extent = arguments.Has("a", "--all") ? "all-" : "";
        List<string> kinds = kind == "system" ? ["container", "network", extent + "image", "cache"] : [extent + kind];
        if (arguments.Has("--volumes"))
            kinds.Insert(1, "volume");

        // The filter all=true selects more volumes, and any other selects fewer objects.
        if (arguments.Has("--filter"))
            kinds = [.. kinds.Select(each => each == "volume" ? "all-volume" : each), "filter"];
        return CreateDeletion("docker_prune", [.. kinds.Select(HostWord.FromText)]) with
        {
            IsAlsoCompared = kind == "volume" || arguments.Has("--volumes"),
            DependsOn = HostImpacts.Service,
        };
    }

    private static ProbeCall CreateDeletion(string function, ImmutableArray<HostWord> arguments) =>
        new("delete", "objects", "docker-prune", function, arguments, MatchEnforcement.Compared)
        {
            UsesDocker = true,
            Impacts = [new(HostImpacts.Service)],
        };
}

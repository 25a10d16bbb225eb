using Cavra.Actors.Sessions;

namespace Cavra.Actors.Hosts.Commands;

/// <summary>Reads the calls of <c>docker</c> whose services, or whose deleted objects, a host can list.</summary>
internal static class ContainerCallReader
{
    /// <param name="variables">See <see cref="ComposeVariables"/>.</param>
    public static ProbeCall? Read(TypedCall call, List<string>? variables)
    {
        if (call.Program != "docker" || call.Variables.Length != variables?.Count || call.Arguments.Any(word => word.Literal is null))
            return null;
        if (call.KeepsEnvironment && variables.Count > 0)
            return null;
        return call.Arguments.Select(word => word.Literal!).ToArray() switch
        {
            ["compose", .. var rest] => ReadCompose(ComposeCall.Parse(rest, call.Account is null ? variables : [])),
            ["volume", "rm" or "remove", ..] when call.Parse("f --force") is { } parsed => CreateDeletion("docker_volumes", parsed.Operands[2..]),
            [var kind and ("volume" or "image" or "container" or "network" or "system"), "prune", ..] => ReadPrune(kind, call),
            _ => null,
        };
    }

    private static ProbeCall? ReadCompose(ComposeCall? compose)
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
        return new(action, unit, "compose-probe", "compose", [.. words.Select(ProbeWord.FromText)], enforcement)
        {
            Compose = compose,
            UsesDocker = true,
            IsAlsoCompared = true,
            // The worker decides which earlier changes it can take into account.
            IsIndependent = true,
            Impacts = [new(HostImpacts.Service)],
        };
    }

    private static ProbeCall? ReadPrune(string kind, TypedCall call)
    {
        if (call.Parse("af --all --force --volumes --filter=") is not { } parsed)
            return null;
        var extent = parsed.Has("a", "--all") ? "all-" : "";
        List<string> kinds = kind == "system" ? ["container", "network", extent + "image", "cache"] : [extent + kind];
        if (parsed.Has("--volumes"))
            kinds.Insert(1, "volume");
        // The filter all=true selects more volumes, and any other selects fewer objects.
        if (parsed.Has("--filter"))
            kinds = [.. kinds.Select(each => each == "volume" ? "all-volume" : each), "filter"];
        return CreateDeletion("docker_prune", [.. kinds.Select(ProbeWord.FromText)]) with
        {
            IsAlsoCompared = kind == "volume" || parsed.Has("--volumes"),
            DependsOn = HostImpacts.Service,
        };
    }

    private static ProbeCall CreateDeletion(string function, ImmutableArray<ProbeWord> arguments) =>
        new("delete", "objects", "docker-prune", function, arguments, MatchEnforcement.Compared)
        {
            UsesDocker = true,
            Impacts = [new(HostImpacts.Service)],
        };
}

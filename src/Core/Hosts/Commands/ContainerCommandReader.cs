using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.CommandAnalysis.Proof;
using Cavra.Actors.CommandAnalysis.Reading;
using Cavra.Actors.Hosts.Operations;

namespace Cavra.Actors.Hosts.Commands;

/// <summary>Reads a call of <c>docker</c> as operations on services, whose targets <c>containers-save.sh</c> defines.</summary>
internal static class ContainerCommandReader
{
    private static readonly ReadOnlyCommandSyntax ContainerSyntax = new("=t --time= --timeout=", "* ...");
    private static readonly ReadOnlyCommandSyntax CleanupSyntax = new("f --force --filter=", "");

    /// <summary>Returns whether the call deletes only untagged images, which spares those that are kept for an undo.</summary>
    public static bool IsCleanup(IReadOnlyList<ShellWord> arguments) => arguments is [{ Text: "image" }, { Text: "prune" }, ..]
        && CleanupSyntax.MatchArguments([.. arguments.Skip(2)], out _) == ReadOnlyMatchResult.ReadOnly;

    public static HostOperation CreateCleanup() => CreateOperation(ContainerItems.CleanupTarget, "prune");

    public static HostOperation CreateProjectOperation(ComposeCall call, string directory) =>
        CreateOperation($"compose {call.Project}".TrimEnd() + $" in {directory}", call.Verb);

    /// <summary>Returns the operations, or null for a call whose effect is unknown.</summary>
    /// <param name="directory">The working directory, or null if it is unknown.</param>
    /// <param name="variables">See <see cref="ComposeVariables"/>.</param>
    public static List<HostOperation>? Read(IReadOnlyList<ShellWord> arguments, string? directory, List<string>? variables)
    {
        if (variables is null || arguments.Any(word => word.Dynamic || word.IsPattern))
            return null;
        return arguments.Select(word => word.Text).ToArray() switch
        {
            ["compose", .. var rest] => ReadCompose(ComposeCall.Parse(rest, variables), directory),
            ["container", var verb, ..] => ReadContainers(verb, [.. arguments.Skip(2)]),
            [var verb, ..] => ReadContainers(verb, [.. arguments.Skip(1)]),
            _ => null,
        };
    }

    private static List<HostOperation>? ReadContainers(string verb, List<ShellWord> arguments)
    {
        if (verb is not ("start" or "stop" or "restart") || ContainerSyntax.MatchArguments(arguments, out var parsed) != ReadOnlyMatchResult.ReadOnly)
            return null;
        if (!parsed.Operands.All(word => ComposeCall.IsPlainWord(word.Text)))
            return null;
        return [.. parsed.Operands.Select(word => CreateOperation($"container {word.Text}", verb))];
    }

    private static List<HostOperation>? ReadCompose(ComposeCall? call, string? directory)
    {
        if (call is null || directory is null)
            return null;
        if (call.DeletesVolumes || call.Has("--rmi"))
            throw new UnsupportedShellException("a call of docker that deletes volumes or images");
        var operation = CreateProjectOperation(call, directory);
        return [call.Has("--remove-orphans") ? operation with { Source = $"{call.Verb} orphans" } : operation];
    }

    private static HostOperation CreateOperation(string target, string verb) => new(HostOperationKind.Service, target)
    {
        Name = verb switch { "up" => "restart", "down" => "stop", _ => verb },
        Source = verb,
    };
}

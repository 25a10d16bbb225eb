using Cavra.Actors.Hosts.Commands;
using Cavra.Actors.Hosts.Operations;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Hosts.Programs;

/// <summary>Reads <c>rm</c>.</summary>
internal sealed class RemoveProgram() : FileProgram(Tables)
{
    private static readonly Dictionary<string, OptionTable> Tables = new(StringComparer.Ordinal)
    {
        ["rm"] = new("fv --force --verbose", matchesOnly: "drR --dir --recursive --preserve-root"),
    };

    protected override IEnumerable<HostOperation> ReadOperations(string program, ProgramArguments arguments, OperationScope scope) =>
        arguments.Operands.Select(path => CreateOperation(HostOperationKind.Remove, path, arguments, scope));

    protected override ProbeCall ReadMatches(string program, ProgramArguments arguments)
    {
        ImmutableArray<HostWord> paths = [.. arguments.Operands.OrderBy(path => path.HasWildcard)];
        var namedCount = paths.Count(path => !path.HasWildcard);
        var hasWildcard = namedCount < paths.Length;
        var call = CreateListing("delete", SelectScan(arguments), paths, HostImpacts.Deletion, FormatFlags(arguments, namedCount));
        if (arguments.IsRecursive && namedCount > 0)
            call = call with { Mode = WholeMode, HasNamedTrees = true, HasOnlyTrees = !hasWildcard };

        // A service writes its data while it stops. Keeping only those files would leave it with half of its state.
        var dependencies = HostImpacts.Content;
        if (hasWildcard || arguments.IsRecursive)
            dependencies |= HostImpacts.Service | HostImpacts.Signal;
        return call with
        {
            Impacts = [.. call.Impacts.Select(impact => impact with { IsCleanup = namedCount == 0 })],
            Enforcement = MatchEnforcement.Limited,
            DependsOn = dependencies,
            Names = arguments.IsRecursive ? default : ChangedPaths.ListNames(paths),
            EmptiesDirectory = paths.Any(path => path.HasWildcard && Path.GetFileName(path.Pattern?.TrimEnd('/')) is null or "*"),
        };
    }

    private static string SelectScan(ProgramArguments arguments)
    {
        if (arguments.IsRecursive)
            return "trees";
        return arguments.Has("d", "--dir") ? "entries" : "files";
    }

    private static string FormatFlags(ProgramArguments arguments, int namedCount)
    {
        var flags = "d";
        if (namedCount > 0)
            flags += "n";
        if (arguments.Has("f", "--force"))
            flags += "f";
        if (arguments.Has("v", "--verbose"))
            flags += "v";
        if (namedCount > 0 && namedCount < arguments.Operands.Length)
            flags += namedCount.ToString(CultureInfo.InvariantCulture);
        return flags;
    }
}

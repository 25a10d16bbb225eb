using Cavra.Actors.CommandAnalysis.Proof;
using Cavra.Actors.Hosts.Commands;
using Cavra.Actors.Hosts.Operations;
using Cavra.Actors.Hosts.Paths;
using static Cavra.Actors.Hosts.Operations.HostOperationKind;

namespace Cavra.Actors.Hosts.Programs;

/// <summary>Reads <c>cp</c>, <c>mv</c>, <c>ln</c> and <c>install</c>, which put sources at a destination.</summary>
internal sealed class CopyProgram() : FileProgram(Tables)
{
    private static readonly Dictionary<string, OptionTable> Tables = new(StringComparer.Ordinal)
    {
        ["cp"] = new("adfnPpTv =t --archive --force --verbose", trees: "rR --recursive", matchesOnly: "u --preserve?"),
        ["mv"] = new("fnTv =t --force --verbose", matchesOnly: "u"),
        ["ln"] = new(undoOnly: "fnsTv =t --force --no-dereference --symbolic --verbose"),
        ["install"] = new(undoOnly: "cdDpTv =gmot --group= --mode= --owner= --directory --verbose"),
    };

    protected override IEnumerable<HostOperation> ReadOperations(string program, ProgramArguments arguments, OperationScope scope) => program switch
    {
        "cp" => ReadPlacements(new(program, Copy, arguments, scope)),
        "mv" => ReadPlacements(new(program, Move, arguments, scope)),
        "ln" when arguments.Has("s", "--symbolic") => ReadPlacements(new(program, Symlink, arguments, scope)),
        "ln" => ReadPlacements(new(program, HardLink, arguments, scope)),
        _ when arguments.Has("d", "--directory") => ReadInstalledDirectories(arguments, scope),
        _ => ReadInstalledFiles(new(program, Install, arguments, scope)),
    };

    protected override ProbeCall? ReadMatches(string program, ProgramArguments arguments)
    {
        var operands = arguments.Operands.AddRange(arguments.GetValues("t"));
        if (program is not ("cp" or "mv") || operands is not [_, .., { HasWildcard: false } destination])
            return null;
        var isRecursive = arguments.IsRecursive || arguments.Has("a", "--archive");
        var (action, scan, mode) = program switch
        {
            "mv" => ("move", "trees", WholeMode),
            _ when isRecursive => ("copy", "trees", "whole-if-new"),
            _ => ("copy", "followed-entries", null),
        };
        var call = CreateListing(action, scan, operands[..^1], HostImpacts.Content);
        if (mode is not null && !operands.Any(path => path.HasWildcard))
            call = call with { Mode = mode, HasNamedTrees = true, HasOnlyTrees = true };
        var sourceImpacts = program == "mv" ? call.Impacts : [];
        return call with
        {
            Function = "placed",
            Arguments = [destination, .. call.Arguments],
            Operands = call.Operands.Add(destination),
            CopiesTrees = program == "cp" && isRecursive,
            PathStarts = call.PathStarts.Add(destination.PathStart),
            Impacts = [new(HostImpacts.Content, destination.PathStart), .. sourceImpacts],
            IsObvious = !isRecursive && operands.All(path => path.Literal is ['/', ..]) && operands[0].Literal is not [.., '/'],
        };
    }

    private static IEnumerable<HostOperation> ReadPlacements(Placement placement)
    {
        var operands = placement.Arguments.Operands;
        var directory = placement.Arguments.FindValue("t");
        if (directory is null && operands.Length == 1)
        {
            if (placement.Kind is not (Symlink or HardLink))
                throw new UnsupportedShellException($"{placement.Program} with too few arguments");
            directory = HostWord.FromText(".");
        }

        var target = directory ?? operands[^1];
        var sources = directory is null ? operands[..^1] : operands;
        var isIntoDirectory = directory is not null || sources.Length > 1 || target.Text.EndsWith('/') || Path.GetFileName(target.Text) == ".";

        // An omitted file input is an empty operand, for which the program changes nothing.
        var named = sources.Where(source => source.Text.Length > 0);
        if (placement.Scope.ReadsTrees)
            return named.Select(source => ReadExpandedPlacement(placement, source, target));
        return named.Select(source => ReadPlacement(placement, source, target, isIntoDirectory));
    }

    private static HostOperation ReadPlacement(Placement placement, HostWord source, HostWord target, bool isIntoDirectory)
    {
        var (program, kind, arguments, scope) = placement;
        var name = Path.GetFileName(source.Text.TrimEnd('/'));
        if (name is "" or "." or ".." || (kind != Symlink && source.Text.EndsWith('/')))
            throw new UnsupportedShellException($"{program} on the directory {source.Text}");
        if (isIntoDirectory)
            target = HostWord.FromText($"{target.Text}/{name}");
        var operation = CreateOperation(kind, target, arguments, scope) with { Source = kind == Symlink ? source.Text : scope.ToPath(source) };
        if (operation is { Kind: Copy, Source: "/dev/null" } && !operation.Has("ap"))
            return new(Write, operation.Target) { Content = new("") };
        if (isIntoDirectory || operation.Has("T"))
            return operation;
        return operation with { Name = name };
    }

    /// <summary>The host decides whether the target is a directory, because <c>mv a/ b/</c> can also be a rename.</summary>
    private static HostOperation ReadExpandedPlacement(Placement placement, HostWord source, HostWord target)
    {
        var (program, kind, arguments, scope) = placement;
        var operation = CreateOperation(kind, target, arguments, scope);
        var name = Path.GetFileName(source.Text.TrimEnd('/'));
        var entersLink = kind == Copy && EntersLink(source);
        var hasNoName = name is "" or ".." or ['~', ..] || (name == "." && kind != Copy);
        var hasUnknownName = PathPatternReader.HasWildcard(name) && (entersLink || !source.Value.IsPattern);
        var hasUnknownTarget = operation.Has("Dn") && kind is not (Copy or Move) && (operation.Has("t") || EntersLink(target));
        if (hasNoName || hasUnknownName || hasUnknownTarget)
            throw new UnsupportedShellException($"{program} with {source.Text} and {target.Text}, whose result Cavra cannot name");

        var path = kind == Symlink && !source.Value.IsPattern ? source.Text : scope.ToPath(source);
        if (entersLink)
            path += "/.";
        if (name == "." || operation.Has("T"))
            name = "";
        return operation with { Source = path, Name = name };
    }

    private static IEnumerable<HostOperation> ReadInstalledFiles(Placement placement)
    {
        foreach (var file in ReadPlacements(placement))
        {
            if (placement.Arguments.Has("D"))
                yield return CreateParents(HostPaths.GetParent(file.Target));
            yield return AddPermissions(file, placement.Arguments);
        }
    }

    private static IEnumerable<HostOperation> ReadInstalledDirectories(ProgramArguments arguments, OperationScope scope)
    {
        foreach (var path in arguments.Operands)
        {
            var owner = AddPermissions(CreateOperation(ChangeOwner, path, arguments, scope), arguments);
            yield return CreateParents(owner.Target);
            yield return owner;
            yield return new(ChangeMode, owner.Target) { Mode = owner.Mode };
        }
    }

    private static HostOperation CreateParents(string directory) => new(MakeDirectory, directory) { Switches = "pD" };

    private static HostOperation AddPermissions(HostOperation operation, ProgramArguments arguments) => operation with
    {
        Mode = arguments.FindValue("m", "--mode")?.Text ?? "755",
        User = arguments.FindValue("o", "--owner")?.Text,
        Group = arguments.FindValue("g", "--group")?.Text,
    };

    private sealed record Placement(string Program, HostOperationKind Kind, ProgramArguments Arguments, OperationScope Scope);
}

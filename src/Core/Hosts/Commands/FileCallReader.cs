using Cavra.Actors.Sessions;

namespace Cavra.Actors.Hosts.Commands;

/// <summary>Reads the calls of programs that change the files that they are given. <c>match-files.sh</c> describes the arguments.</summary>
internal static class FileCallReader
{
    public const string RemoveOptions = "dfrRv --dir --force --recursive --verbose --preserve-root";
    private const string WholeMode = "whole";
    private const string MetadataOptions = "cfhvR --changes --no-dereference --preserve-root --quiet --recursive --verbose";

    public static ProbeCall? Read(TypedCall call) => call.Program switch
    {
        _ when !call.IsPlain => null,
        "rm" => ReadRemoval(call.Parse(RemoveOptions)),
        "chmod" => ReadMetadata("change the mode of", ParseChmod(call), "followed-trees"),
        "chown" or "chgrp" => ReadMetadata("change the owner of", call.Parse(MetadataOptions), "trees"),
        "cp" => ReadPlacement(call.Parse("adfnpPrRTuv =t --archive --force --preserve? --recursive --verbose"), isMove: false),
        "mv" => ReadPlacement(call.Parse("fnTuv =t --force --verbose"), isMove: true),
        "sed" => ReadEdit(call.Parse("nErsuz =e ~i --expression= --in-place? --regexp-extended --follow-symlinks")),
        "truncate" => ReadRewrite("truncate", call.Parse("c =s --no-create --size=")),
        "touch" => ReadRewrite("touch", call.Parse("acm =dt")),
        "shred" => ReadRewrite("overwrite", call.Parse("fuvz =n")),
        "rmdir" => ReadRewrite("remove, if empty,", call.Parse("v")),
        "gzip" or "bzip2" or "xz" or "zstd" => ReadRewrite("compress", call.Parse("fkqrv123456789 --best --fast --force --keep --rm")),
        "gunzip" or "bunzip2" or "unxz" => ReadRewrite("decompress", call.Parse("fkqrv --force --keep")),
        _ => null,
    };

    public static bool IsRecursive(TypedArguments arguments) => arguments.Has("r", "R", "--recursive");

    /// <summary>Creates a call whose list is compared.</summary>
    public static ProbeCall CreateCall(string action, string scan, ImmutableArray<ProbeWord> paths, HostImpacts impact, string flags = "") =>
        new(action, "entries", "match-files", "files", [ProbeWord.FromText(scan), ProbeWord.FromText(flags), .. paths], MatchEnforcement.Compared)
        {
            PathStarts = [.. paths.Select(path => path.PathStart)],
            Impacts = [.. paths.Select(path => new HostImpact(impact, path.PathStart.TrimEnd('/')))],
            DependsOn = HostImpacts.Content | HostImpacts.Deletion | HostImpacts.Service | HostImpacts.Signal,
            IsObvious = !scan.EndsWith("trees", StringComparison.Ordinal) && paths.All(path => path.Literal is ['/', ..]),
        };

    private static ProbeCall? ReadRemoval(TypedArguments? arguments)
    {
        if (arguments is not { Operands: [_, ..] paths })
            return null;
        var namedCount = paths.Count(path => !path.HasWildcard);
        var hasWildcard = namedCount < paths.Length;
        var flags = namedCount == 0 ? "d" : "dn";
        flags += arguments.Has("f", "--force") ? "f" : "";
        flags += arguments.Has("v", "--verbose") ? "v" : "";
        if (hasWildcard && namedCount > 0)
        {
            paths = [.. paths.OrderBy(path => path.HasWildcard)];
            flags += namedCount.ToString(CultureInfo.InvariantCulture);
        }

        var flatScan = arguments.Has("d", "--dir") ? "entries" : "files";
        var call = CreateCall("delete", IsRecursive(arguments) ? "trees" : flatScan, paths, HostImpacts.Deletion, flags);
        if (IsRecursive(arguments) && namedCount > 0)
            call = call with { Mode = WholeMode, HasNamedTrees = true, HasOnlyTrees = !hasWildcard };
        return call with
        {
            Impacts = [.. call.Impacts.Select(impact => impact with { IsCleanup = namedCount == 0 })],
            Enforcement = MatchEnforcement.Limited,
            // A service writes its data while it stops. Keeping only those files would leave it with half of its state.
            DependsOn = HostImpacts.Content | (hasWildcard || IsRecursive(arguments) ? HostImpacts.Service | HostImpacts.Signal : HostImpacts.None),
        };
    }

    /// <summary>A mode such as <c>-w</c> looks like an option.</summary>
    private static TypedArguments? ParseChmod(TypedCall call)
    {
        var words = call.Arguments.Select(word => word.Literal is ['-', 'r' or 'w' or 'x' or 's' or 't', ..] ? ProbeWord.FromText("mode") : word);
        return (call with { Arguments = [.. words] }).Parse(MetadataOptions);
    }

    private static ProbeCall? ReadMetadata(string action, TypedArguments? arguments, string recursiveScan)
    {
        if (arguments is not { Operands: [{ Literal: not null }, _, ..] operands })
            return null;
        var flatScan = arguments.Has("h", "--no-dereference") ? "entries" : "followed-entries";
        if (!IsRecursive(arguments))
            return CreateCall(action, flatScan, operands[1..], HostImpacts.Metadata);
        return CreateCall(action, recursiveScan, operands[1..], HostImpacts.Metadata) with
        {
            Mode = WholeMode,
            HasNamedTrees = !operands.Any(path => path.HasWildcard),
            HasOnlyTrees = true,
        };
    }

    private static ProbeCall? ReadPlacement(TypedArguments? arguments, bool isMove)
    {
        if (arguments?.Operands.AddRange(arguments.GetValues("t")) is not [_, .., { HasWildcard: false } destination] operands)
            return null;
        var isRecursive = IsRecursive(arguments) || arguments.Has("a", "--archive");
        var scan = isMove || isRecursive ? "trees" : "followed-entries";
        var call = CreateCall(isMove ? "move" : "copy", scan, operands[..^1], HostImpacts.Content);
        if ((isMove || isRecursive) && !operands.Any(path => path.HasWildcard))
            call = call with { Mode = isMove ? WholeMode : "whole-if-new", HasNamedTrees = true, HasOnlyTrees = true };
        return call with
        {
            Function = "placed",
            Arguments = [destination, .. call.Arguments],
            PathStarts = call.PathStarts.Add(destination.PathStart),
            Impacts = [new(HostImpacts.Content, destination.PathStart), .. isMove ? call.Impacts : []],
            IsObvious = !isRecursive && operands.All(path => path.Literal is ['/', ..]) && operands[0].Literal is not [.., '/'],
        };
    }

    private static ProbeCall? ReadEdit(TypedArguments? arguments)
    {
        if (arguments is not { Operands: [_, ..] operands } || !arguments.Has("i", "--in-place"))
            return null;
        var hasOption = arguments.Has("e", "--expression");
        var programs = hasOption ? arguments.GetValues("e", "--expression") : [operands[0]];
        var call = CreateCall("edit", "followed-entries", hasOption ? operands : operands[1..], HostImpacts.Content);
        // A sed program can also write other files and run commands.
        var example = new StepCommand { Argv = ["sed", "-i", .. programs.SelectMany(program => new[] { "-e", program.Start }), "/file"] };
        var isKnown = programs.TrueForAll(word => word.Literal is not null) && HostCommandAnalyzer.Analyze(example, "/", null, []).Problem is null;
        return isKnown ? call : null;
    }

    private static ProbeCall? ReadRewrite(string action, TypedArguments? arguments)
    {
        if (arguments is not { Operands: [_, ..] paths })
            return null;
        return CreateCall(action, IsRecursive(arguments) ? "followed-trees" : "followed-entries", paths, HostImpacts.Content);
    }
}

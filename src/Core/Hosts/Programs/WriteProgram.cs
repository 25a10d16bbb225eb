using Cavra.Actors.Hosts.Commands;
using Cavra.Actors.Hosts.Operations;
using static Cavra.Actors.Hosts.Operations.HostOperationKind;

namespace Cavra.Actors.Hosts.Programs;

/// <summary>Reads the programs that create or rewrite each of their operands.</summary>
internal sealed class WriteProgram() : FileProgram(Tables)
{
    private static readonly OptionTable Compression = new(matchesOnly: "fkqrv123456789 --best --fast --force --keep --rm");
    private static readonly OptionTable Decompression = new(matchesOnly: "fkqrv --force --keep");

    private static readonly Dictionary<string, OptionTable> Tables = new(StringComparer.Ordinal)
    {
        ["mkdir"] = new(undoOnly: "pv =m --mode= --parents --verbose"),
        ["tee"] = new(undoOnly: "a --append"),
        ["touch"] = new("acm =dt"),
        ["truncate"] = new(matchesOnly: "c =s --no-create --size="),
        ["shred"] = new(matchesOnly: "fuvz =n"),
        ["rmdir"] = new(matchesOnly: "v"),
        ["gzip"] = Compression,
        ["bzip2"] = Compression,
        ["xz"] = Compression,
        ["zstd"] = Compression,
        ["gunzip"] = Decompression,
        ["bunzip2"] = Decompression,
        ["unxz"] = Decompression,
    };

    protected override int GetMinOperands(string program) => program == "tee" ? 0 : 1;

    protected override IEnumerable<HostOperation> ReadOperations(string program, ProgramArguments arguments, OperationScope scope) =>
        arguments.Operands.Select(path => program switch
        {
            "mkdir" => CreateOperation(MakeDirectory, path, arguments, scope) with { Mode = arguments.FindValue("m", "--mode")?.Text },
            "tee" => CreateOperation(Write, path, arguments, scope) with { Content = scope.ReadInput() },
            _ => CreateOperation(Touch, path, arguments, scope),
        });

    protected override ProbeCall? ReadMatches(string program, ProgramArguments arguments)
    {
        if (FindAction(program) is not { } action)
            return null;
        var scan = arguments.IsRecursive ? "followed-trees" : "followed-entries";
        return CreateListing(action, scan, arguments.Operands, HostImpacts.Content);
    }

    private static string? FindAction(string program) => program switch
    {
        "touch" or "truncate" => program,
        "shred" => "overwrite",
        "rmdir" => "remove, if empty,",
        _ when Tables[program] == Compression => "compress",
        _ when Tables[program] == Decompression => "decompress",
        _ => null,
    };
}

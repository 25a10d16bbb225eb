using Cavra.Actors.CommandAnalysis.Proof;
using Cavra.Actors.Hosts.Commands;
using Cavra.Actors.Hosts.Operations;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Hosts.Programs;

/// <summary>Programs that change the files that they are given. <c>match-files.sh</c> lists their matches.</summary>
internal abstract class FileProgram(Dictionary<string, OptionTable> tables) : IHostProgram
{
    protected const string WholeMode = "whole";

    public IEnumerable<string> Names => tables.Keys;

    /// <summary>Returns whether an operand that names a link to a directory means the directory.</summary>
    public static bool EntersLink(HostWord operand) => Path.GetFileName(operand.Text) is "" or ".";

    /// <summary>Creates a call whose list is compared.</summary>
    public static ProbeCall CreateListing(string action, string scan, ImmutableArray<HostWord> paths, HostImpacts impact, string flags = "") =>
        new(action, "entries", "match-files", "files", [HostWord.FromText(scan), HostWord.FromText(flags), .. paths], MatchEnforcement.Compared)
        {
            Operands = paths,
            PathStarts = [.. paths.Select(path => path.PathStart)],
            Impacts = [.. paths.Select(path => new HostImpact(impact, path.PathStart.TrimEnd('/')))],
            DependsOn = HostImpacts.Content | HostImpacts.Deletion | HostImpacts.Service | HostImpacts.Signal,
            IsObvious = !scan.EndsWith("trees", StringComparison.Ordinal) && paths.All(path => path.Literal is ['/', ..]),
        };

    public IEnumerable<HostOperation>? ReadOperations(ProgramCall call, OperationScope scope)
    {
        if (!tables[call.Program].HasOperations)
            return null;
        return ReadOperations(call.Program, ParseForOperations(call, scope), scope);
    }

    public ProbeCall? ReadMatches(ProgramCall call)
    {
        if (!call.IsPlain || ParseForMatches(call) is not { Operands: [_, ..] } arguments)
            return null;
        var listing = ReadMatches(call.Program, arguments);
        return listing is null ? null : listing with { PerFile = PerFileCommand.FromCall(call, ListSeparatePaths(call.Program, listing)) };
    }

    public virtual ProgramArguments? ParseForMatches(ProgramCall call) => tables[call.Program].ParseForMatches(call.Arguments);

    protected virtual ProgramArguments ParseForOperations(ProgramCall call, OperationScope scope)
    {
        if (call.HasUnknownArguments)
            throw new UnsupportedShellException($"an argument of {call.Program} that is computed at run time");
        var arguments = tables[call.Program].ParseForOperations(call.Arguments, scope, out var option)
            ?? throw new UnsupportedShellException($"'{call.Program} {option}', which can change more than the named files");
        if (arguments.Operands.Length < GetMinOperands(call.Program))
            throw new UnsupportedShellException($"{call.Program} with too few arguments");
        return arguments;
    }

    protected virtual int GetMinOperands(string program) => 1;

    protected abstract IEnumerable<HostOperation> ReadOperations(string program, ProgramArguments arguments, OperationScope scope);

    protected abstract ProbeCall? ReadMatches(string program, ProgramArguments arguments);

    /// <summary>Returns the operands whose matches do not depend on each other. A copy of only some trees can be a broken release.</summary>
    private static ImmutableArray<HostWord> ListSeparatePaths(string program, ProbeCall listing) => listing switch
    {
        { Function: "files", Enforcement: MatchEnforcement.Compared, Arguments: [{ Literal: "entries" or "followed-entries" }, _, .. var paths] } =>
            paths,
        { Function: "files", Enforcement: MatchEnforcement.Compared, Mode: WholeMode, Arguments: [_, _, .. var paths] } => paths,
        { Function: "placed", Mode: null, Arguments: [_, _, _, .. var paths] } when program == "mv" => paths,
        { Function: "placed", Mode: null, Arguments: [_, { Literal: "followed-entries" }, _, .. var paths] } => paths,
        _ => [],
    };

    protected static HostOperation CreateOperation(HostOperationKind kind, HostWord target, ProgramArguments arguments, OperationScope scope) =>
        new(kind, scope.ToPath(target)) { Switches = arguments.Switches };
}

using System.IO.Enumeration;
using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.Hosts.Operations;
using Cavra.Actors.Hosts.Paths;
using Cavra.Actors.Hosts.Programs;
using Cavra.Actors.Hosts.Terminals;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Hosts.Commands;

/// <summary>
/// Finds and compares the paths of calls, in the form of <see cref="PathPatternReader"/>. Each includes everything below it. A default array
/// means that the paths are not known.
/// </summary>
internal static class ChangedPaths
{
    private const string Wildcards = "*?[]";

    /// <param name="directory">The directory in which the words are expanded, or null if it is unknown.</param>
    public static ImmutableArray<string> FromWords(ImmutableArray<HostWord> words, string? directory)
    {
        if (words.IsDefault)
            return default;
        var scope = new OperationScope(directory, account: null, readsTrees: true);
        var paths = words.Select(word => scope.FindPath(scope.Resolve(word))).OfType<string>().ToImmutableArray();
        return paths.Length == words.Length ? paths : default;
    }

    /// <summary>Lists the paths that a call changes, if it changes nothing but files.</summary>
    public static ImmutableArray<string> FromCall(ProgramCall call, string? directory)
    {
        var operations = ReadOperations(call, directory);
        if (operations.IsEmpty || operations.Any(each => each.Kind == HostOperationKind.Service))
            return default;
        return [.. operations.SelectMany(List)];
    }

    /// <summary>Lists the last name of each word, which is the same in every directory.</summary>
    public static ImmutableArray<string> ListNames(ImmutableArray<HostWord> words) => ToNames(FromWords(words, "/"));

    /// <summary>Lists the names of the files that a call rewrites, if it only edits in place.</summary>
    public static ImmutableArray<string> ListEditedNames(ProgramCall call)
    {
        var operations = call.Program == "sed" ? ReadOperations(call, "/") : [];
        if (operations.IsEmpty || operations.Any(each => each.Kind != HostOperationKind.Edit || each.Has("L")))
            return default;
        return ToNames([.. operations.SelectMany(List)]);
    }

    /// <summary>Returns whether no name can be in both lists.</summary>
    public static bool AreDifferentNames(ImmutableArray<string> first, ImmutableArray<string> second) =>
        !first.IsDefault && !second.IsDefault && !first.Any(name => second.Any(other => CanBeEqual(name, other)));

    /// <summary>Resolves the paths that are relative to the start of a step.</summary>
    public static ImmutableArray<string> Anchor(ImmutableArray<string> paths, PlannedStep step)
    {
        if (paths.IsDefault || !paths.Any(path => path.StartsWith('.')))
            return paths;
        if (StepShellState.ReceivesState(step) || step.WorkingDirectory.Contains("{{", StringComparison.Ordinal))
            return default;
        if (step.WorkingDirectory == HostCommandAnalyzer.DefaultDirectory)
            return paths;
        if (HostPaths.Normalize(step.WorkingDirectory) is not { } directory)
            return default;
        return [.. paths.Select(path => path is ['.', .. var rest] ? directory.TrimEnd('/') + rest : path)];
    }

    /// <summary>Returns whether no file can be at or below a path of both lists.</summary>
    public static bool AreApart(ImmutableArray<string> first, ImmutableArray<string> second) =>
        !first.IsDefault && !second.IsDefault && first.All(path => second.All(other => AreApart(path, other)));

    private static bool AreApart(string first, string second)
    {
        var firstNames = HostPaths.RemoveParents(first).TrimEnd('/').Split('/');
        var secondNames = HostPaths.RemoveParents(second).TrimEnd('/').Split('/');
        var haveSameStart = firstNames[0] == secondNames[0] && firstNames.Count(name => name == "..") == secondNames.Count(name => name == "..");
        return haveSameStart && firstNames.Zip(secondNames).Skip(1).Any(pair => !CanBeEqual(pair.First, pair.Second));
    }

    private static ImmutableArray<string> ToNames(ImmutableArray<string> paths) =>
        paths.IsDefault ? default : [.. paths.Select(path => Path.GetFileName(path))];

    /// <summary>Returns no operations unless all are known.</summary>
    private static ImmutableArray<HostOperation> ReadOperations(ProgramCall call, string? directory)
    {
        if (!call.Arguments.All(word => word.CanBeRebuilt))
            return [];
        var text = string.Join(' ', call.Arguments.Prepend(HostWord.FromText(call.Program)).Select(word => word.Code));
        var effects = HostCommand.Read(new() { Argv = [AdHocScript.Header + text], Shell = true }, [])
            .GetEffects(new(directory, Account: null) { ReadsTrees = true });
        return effects.Problem is null ? effects.Operations : [];
    }

    private static bool CanBeEqual(string first, string second)
    {
        if (!PathPatternReader.HasWildcard(first))
            return second.Contains('[', StringComparison.Ordinal) || FileSystemName.MatchesSimpleExpression(second, first, ignoreCase: false);
        if (!PathPatternReader.HasWildcard(second))
            return CanBeEqual(second, first);

        var startLength = Math.Min(first.AsSpan().IndexOfAny(Wildcards), second.AsSpan().IndexOfAny(Wildcards));
        var endLength = Math.Min(MeasureEnd(first), MeasureEnd(second));
        return first[..startLength] == second[..startLength] && first[^endLength..] == second[^endLength..];

        static int MeasureEnd(string pattern) => pattern.Length - pattern.AsSpan().LastIndexOfAny(Wildcards) - 1;
    }

    private static string[] List(HostOperation operation) => operation switch
    {
        // A new directory has no entries that a pattern could match.
        { Kind: HostOperationKind.MakeDirectory } => [operation.Target + "/."],
        { Kind: HostOperationKind.Edit } => [operation.Target, operation.Target + operation.Name],
        { Kind: HostOperationKind.Move or HostOperationKind.HardLink } => [operation.Source, Path.Join(operation.Target, operation.Name)],
        _ => [Path.Join(operation.Target, operation.Name)],
    };
}

using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.CommandAnalysis.Reading;
using Cavra.Actors.Hosts.Paths;

namespace Cavra.Actors.Hosts.Commands;

/// <summary>A call of a program as its author wrote it, without <c>sudo</c> and <c>env</c>.</summary>
internal sealed record TypedCall(string Program, ImmutableArray<ProbeWord> Arguments)
{
    private static readonly string[] SystemFolders = ["/bin", "/sbin", "/usr/bin", "/usr/sbin"];

    /// <summary>The user that the call itself switches to, or null.</summary>
    public string? Account { get; init; }

    public string? BecomeProgram { get; init; }

    /// <summary>Whether the call uses <c>sudo -E</c>.</summary>
    public bool KeepsEnvironment { get; init; }

    /// <summary>The names of the environment variables that the script sets.</summary>
    public ImmutableArray<string> Variables { get; init; } = [];

    /// <summary>Whether the arguments are only text and file names, and no variable can change what a file tool does.</summary>
    public bool IsPlain => !Arguments.Any(word => word.IsComputed) && Variables.All(name => name == "DEBIAN_FRONTEND");

    /// <summary>Returns null unless the program is certainly one of the system's.</summary>
    public static TypedCall? FromWords(ImmutableArray<ProbeWord> words)
    {
        if (words is not [{ Literal: { } path }, .. var arguments])
            return null;
        if (path.Contains('/', StringComparison.Ordinal) && !SystemFolders.Contains(HostPaths.GetParent(path)))
            return null;
        return new(Path.GetFileName(path), arguments);
    }

    /// <summary>Returns the call that <c>sudo</c>, <c>doas</c> and then <c>env</c> start, or null if that is not known.</summary>
    public TypedCall? Unwrap() => UnwrapBecome()?.UnwrapEnvironment();

    /// <summary>Separates options from operands. Returns null for an option that is not listed.</summary>
    /// <param name="options">See <see cref="ReadOnlyCommandSyntax"/>.</param>
    public TypedArguments? Parse(string options)
    {
        if (new ReadOnlyCommandSyntax(options).MatchArguments(ToShellWords(), out var parsed) != ReadOnlyMatchResult.ReadOnly)
            return null;
        return new(
            parsed.Options.ToLookup(option => option.Name, option => ToProbeWord(option.Value), StringComparer.Ordinal),
            [.. parsed.Operands.Select(ToProbeWord)]);
    }

    private TypedCall? UnwrapBecome()
    {
        if (!BecomeInvocation.IsSudoOrDoas(Program))
            return this;
        if (BecomeInvocation.Parse(Program, ToShellWords()) is not { } sudo || FromWords(Arguments[sudo.CommandIndex..]) is not { } inner)
            return null;
        return inner with
        {
            Account = sudo.Account,
            BecomeProgram = Program,
            KeepsEnvironment = Arguments[..sudo.CommandIndex].Any(word => word.Literal is "-E" or "-nE" or "-En" or "--preserve-env"),
            Variables = [.. Variables, .. sudo.AssignedVariables],
        };
    }

    private TypedCall? UnwrapEnvironment()
    {
        if (Program != "env")
            return this;
        var names = Arguments.Select(word => word.Literal?.Split('=', 2)).TakeWhile(parts => parts is [[not '-', ..], _])
            .Select(parts => parts![0]).ToList();
        return FromWords(Arguments[names.Count..]) is { } inner
            ? this with { Program = inner.Program, Arguments = inner.Arguments, Variables = [.. Variables, .. names] }
            : null;
    }

    private List<ShellWord> ToShellWords() => [.. Arguments.Select(word => new ShellWord(word.Start, word.Literal is null, Dependencies: word.Code))];

    private ProbeWord ToProbeWord(ShellWord word) =>
        word.Dynamic ? Arguments.First(argument => argument.Code == word.Dependencies) : ProbeWord.FromText(word.Text ?? "");
}

/// <param name="Options">The values by option. Short options have no dash.</param>
internal sealed record TypedArguments(ILookup<string, ProbeWord> Options, ImmutableArray<ProbeWord> Operands)
{
    public bool Has(params string[] names) => names.Any(Options.Contains);

    public List<ProbeWord> GetValues(params string[] names) => [.. names.SelectMany(name => Options[name])];
}

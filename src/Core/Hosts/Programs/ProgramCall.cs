using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.Hosts.Paths;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Hosts.Programs;

/// <summary>A call of a program, without the <c>sudo</c> or <c>doas</c> before it.</summary>
internal sealed record ProgramCall(HostWord Name, ImmutableArray<HostWord> Arguments)
{
    private static readonly string[] SystemFolders = ["/bin", "/sbin", "/usr/bin", "/usr/sbin"];

    /// <summary>The program's name, or empty unless it is certainly one of the system's.</summary>
    public string Program
    {
        get
        {
            if (Name.Literal is not { } path)
                return "";
            var isElsewhere = path.Contains('/', StringComparison.Ordinal) && !SystemFolders.Contains(HostPaths.GetParent(path));
            return isElsewhere ? "" : Path.GetFileName(path);
        }
    }

    /// <summary>The user that the call itself switches to, or null.</summary>
    public string? Account { get; private init; }

    /// <summary><c>sudo</c>, <c>doas</c> or null.</summary>
    public string? BecomeProgram { get; private init; }

    /// <summary>Whether the call uses <c>sudo -E</c>.</summary>
    public bool KeepsEnvironment { get; private init; }

    /// <summary>The names of the environment variables that the script sets.</summary>
    public ImmutableArray<string> Variables { get; init; } = [];

    /// <summary>See <see cref="Commands.ComposeVariables"/>.</summary>
    public IReadOnlyList<string>? ComposeVariables { get; init; }

    /// <summary>The call whose output this one reads, or null.</summary>
    public ProgramCall? Producer { get; init; }

    /// <summary>The call that always runs just before this one, or null.</summary>
    public ProgramCall? Previous { get; init; }

    /// <summary>Whether the arguments are only text and file names, and no variable can change what a file tool does.</summary>
    public bool IsPlain => !Arguments.Any(word => word.IsComputed) && Variables.All(name => name == "DEBIAN_FRONTEND");

    public bool HasUnknownArguments => Arguments.Any(word => word.Value.Dynamic);

    /// <summary>The script that the call passes to <c>sh -c</c>, or null.</summary>
    public StepCommand? InnerScript => this is { Program: "sh" or "bash", Arguments: [{ Literal: "-c" }, { Literal: { } code }] }
        ? new() { Argv = [$"#!/bin/{Program}\n{code}"], Shell = true }
        : null;

    /// <summary>Skips <c>sudo</c> or <c>doas</c>, unless it sets variables, which could change what the program does.</summary>
    public ProgramCall SkipBecome()
    {
        var inner = UnwrapBecome();
        return inner?.Variables.Length == Variables.Length ? inner : this;
    }

    /// <summary>Returns the call as if the expressions of <c>sed</c> and the name patterns of <c>find</c> were in quotes.</summary>
    public ProgramCall QuoteExpressions()
    {
        var hasOption = Arguments.Any(word => word.Literal is "-e" or "--expression");
        var firstOperand = Arguments.TakeWhile(word => word.Start.StartsWith('-')).Count();
        return this with { Arguments = [.. Arguments.Select((word, index) => IsExpression(index) ? word.Quote() : word)] };

        bool IsExpression(int index) => (Program, Arguments.ElementAtOrDefault(index - 1)?.Literal) switch
        {
            ("sed", "-e" or "--expression") or ("find", "-name" or "-iname" or "-path") => true,
            _ => Program == "sed" && !hasOption && index == firstOperand,
        };
    }

    /// <summary>Also skips <c>env</c> and a <c>sudo</c> that sets variables. Returns null unless a host can repeat the call's words.</summary>
    public ProgramCall? SkipEnvironment()
    {
        if (!Name.CanBeRebuilt || !Arguments.All(word => word.CanBeRebuilt))
            return null;
        var call = UnwrapBecome();
        if (call is { Program: "env" })
            call = call.UnwrapEnv();
        return call is { Program: not "" } ? call : null;
    }

    private ProgramCall? UnwrapBecome()
    {
        if (BecomeProgram is not null || !BecomeInvocation.IsSudoOrDoas(Program))
            return this;
        if (BecomeInvocation.Parse(Program, [.. Arguments.Select(word => word.Value)]) is not { } sudo)
            return null;
        var options = Arguments[..sudo.CommandIndex];
        var name = Arguments[sudo.CommandIndex];
        return this with
        {
            Name = name with { CanBeRebuilt = name.CanBeRebuilt && Name.CanBeRebuilt && options.All(word => word.CanBeRebuilt) },
            Arguments = Arguments[(sudo.CommandIndex + 1)..],
            Account = sudo.Account,
            BecomeProgram = Program,
            KeepsEnvironment = options.Any(word => word.Literal is "-E" or "-nE" or "-En" or "--preserve-env"),
            Variables = [.. Variables, .. sudo.AssignedVariables],
        };
    }

    private ProgramCall? UnwrapEnv()
    {
        var assignments = Arguments.Select(word => word.Literal?.Split('=', 2)).TakeWhile(parts => parts is [[not '-', ..], _]);
        var names = assignments.Select(parts => parts![0]).ToList();
        if (Arguments[names.Count..] is not [var name, .. var arguments])
            return null;
        return this with { Name = name, Arguments = arguments, Variables = [.. Variables, .. names] };
    }
}

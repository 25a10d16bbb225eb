using Cavra.Actors.Sessions;

namespace Cavra.Actors.CommandAnalysis.Proof;

/// <summary>The result of trying to prove a command read-only.</summary>
/// <param name="Obstacle">The reason why the proof failed, as a clause for use in messages, or null if it succeeded.</param>
/// <param name="Programs">One entry per program invocation that is proven read-only. Empty if the script itself is unsupported.</param>
internal sealed record ProofResult(string? Obstacle, IReadOnlyList<string> Programs);

/// <summary>
/// Proves that a command is read-only. Every shell construct, variable, program and option must be on an allow list, for every value that a
/// word can expand to. In contrast, <see cref="CommandAnalyzer"/> lists the programs that an arbitrary script may start.
/// </summary>
internal sealed class ReadOnlyProof
{
    private const int MaxWrappers = 12;
    private const int MaxNameLength = 40;

    private readonly DeclaredCredentials _credentials;
    private readonly List<string> _programs = [];
    private string? _obstacle;

    private ReadOnlyProof(DeclaredCredentials credentials) => _credentials = credentials;

    public static ProofResult Check(StepCommand command, DeclaredCredentials credentials)
    {
        var proof = new ReadOnlyProof(credentials);
        try
        {
            if (credentials.Variables.FirstOrDefault(name => !SafeVariables.AllowsCredential(name)) is { } variable)
                throw new UnsupportedShellException($"the variable {Shorten(variable)}");
            proof.CheckScript(command.Shell ? ParseScript(command.Argv[0]) : CreateScript(command.Argv));
            return new ProofResult(proof._obstacle, proof._programs);
        }
        catch (UnsupportedShellException error)
        {
            return new ProofResult($"it uses {error.Message}", []);
        }
    }

    private static StrictScript CreateScript(ImmutableArray<string> argv) =>
        new() { Commands = { new StrictCommand([.. argv.Select(StrictWord.FromText)]) } };

    private static StrictScript ParseScript(string script)
    {
        var interpreter = ScriptInterpreter.Of(script);
        var isKnown = interpreter is null || interpreter.Argv switch
        {
            ["/usr/bin/env" or "/bin/env", "sh" or "bash" or "dash"] => true,
            ["/bin/sh" or "/bin/bash" or "/bin/dash" or "/usr/bin/sh" or "/usr/bin/bash" or "/usr/bin/dash", .. var options] =>
                options.All(option => option is ['-', _, ..] && !option.AsSpan(1).ContainsAnyExcept("eux")),
            _ => false,
        };
        return isKnown
            ? StrictShellParser.Parse(script, interpreter?.Program == "bash")
            : throw new UnsupportedShellException("an interpreter other than sh, dash or bash, or an interpreter option");
    }

    private void CheckScript(StrictScript script)
    {
        var expander = new WordExpander(script, _credentials);
        foreach (var name in script.Assignments.Select(a => a.Name).Distinct(StringComparer.Ordinal))
            CheckVariable(name, script.Exported.Contains(name), expander.GetAssignedValues(name));
        if (!script.Numbers.TrueForAll(expander.IsNumber))
            throw new UnsupportedShellException("arithmetic on a value that may not be an integer");
        if (script.WritesFile)
            _obstacle = "it redirects output to a file";
        if (script.InputFiles.SelectMany(expander.ExpandValue).Any(MayBeSocket))
            _obstacle ??= "it redirects input from a path that bash may open as a network connection";
        foreach (var command in script.Commands)
            CheckCommand(command, expander);
    }

    private static bool MayBeSocket(ShellWord path) => ((string[])["/dev/tcp/", "/dev/udp/"]).Any(folder =>
        path.Text.StartsWith(folder, StringComparison.Ordinal) || (path.Dynamic && folder.StartsWith(path.Text, StringComparison.Ordinal)));

    private void CheckVariable(string name, bool isExported, IEnumerable<ShellWord> values)
    {
        if (!SafeVariables.Allows(name, isExported, values, _credentials))
            throw new UnsupportedShellException(name == "KUBECONFIG"
                ? "a KUBECONFIG that is not a credential of the step"
                : $"the variable {Shorten(name)}, which may change what a program does");
    }

    private void CheckCommand(StrictCommand command, WordExpander expander)
    {
        var path = command.Words is [var first, ..] ? first.Literal : null;
        var variants = path is not null && ProgramRules.TakesAnyArguments(InnerCommands.NameOf(path))
            ? [[]]
            : expander.ExpandArguments(command.Words.Skip(1));
        List<string>? proven = null;
        foreach (var arguments in variants)
        {
            var programs = new List<string>();
            CheckCall(path, arguments, command.Input == InputSource.Data, programs);
            proven = proven is null ? programs : [.. proven.Intersect(programs, StringComparer.Ordinal)];
        }

        _programs.AddRange(proven ?? []);
    }

    /// <summary>
    /// Checks one invocation and adds it to <paramref name="proven"/> if it is read-only. Also checks a wrapper's inner command.
    /// </summary>
    private void CheckCall(string? path, IReadOnlyList<ShellWord> arguments, bool hasInput, List<string> proven)
    {
        if (path is not { Length: > 0 } || !path.All(c => char.IsAsciiLetterOrDigit(c) || "_-+./:[".Contains(c, StringComparison.Ordinal)))
            throw new UnsupportedShellException("a computed or unusual program name");
        var program = InnerCommands.NameOf(path);
        IReadOnlyList<ShellWord> inner = [];
        if (_credentials.HasUndeclaredKubeconfig(program, arguments))
        {
            _obstacle ??= $"{program} uses a kubeconfig that is not a credential of the step";
        }
        else if (ShellBuiltins.Accepts(program, arguments) ?? ProgramRules.Accepts(program, arguments, hasInput, out inner))
        {
            proven.Add(program);
            CheckWrapped(program, inner, hasInput, proven);
        }
        else if (ShellBuiltins.ChangesShell(program) || program == "time")
        {
            throw new UnsupportedShellException($"{program} in a form that may change the shell or start a program");
        }
        else
        {
            _obstacle ??= arguments.Any(a => a.Dynamic) && ProgramRules.Knows(program)
                ? $"an argument of {program} is computed at run time and could become an option or an action"
                : $"{Shorten(program)} is not known to be read-only with these arguments";
        }
    }

    private void CheckWrapped(string wrapper, IReadOnlyList<ShellWord> words, bool hasInput, List<string> proven)
    {
        var start = wrapper == "timeout" ? 1 : 0;
        for (; wrapper == "env" && start < words.Count && !words[start].Splits && words[start].Text.Split('=', 2) is [var name, var value]; start++)
            CheckVariable(name, isExported: true, [words[start] with { Text = value }]);
        if (start >= words.Count)
            return;
        if (proven.Count > MaxWrappers)
            throw new UnsupportedShellException("too many wrappers");
        CheckCall(words[start].Dynamic ? null : words[start].Text, [.. words.Skip(start + 1)], hasInput, proven);
    }

    private static string Shorten(string name) => string.Concat(name.Take(MaxNameLength).Select(c => c is > ' ' and <= '~' ? c : '?'));
}

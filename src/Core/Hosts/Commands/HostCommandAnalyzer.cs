using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.CommandAnalysis.Network;
using Cavra.Actors.CommandAnalysis.Proof;
using Cavra.Actors.Hosts.Calls;
using Cavra.Actors.Hosts.Operations;
using Cavra.Actors.Hosts.Paths;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Hosts.Commands;

/// <summary>Lists the changes that a command makes on a host. They are complete only if every other part of it is a proven read.</summary>
public sealed class HostCommandAnalyzer
{
    private const int MaxNestedShells = 3;
    private static readonly string[] SystemFolders = ["/bin", "/sbin", "/usr/bin", "/usr/sbin"];
    private readonly List<HostOperation> _operations = [];
    private readonly HashSet<string> _pathPatterns = new(StringComparer.Ordinal);
    private readonly StrictShellParseResult _script;
    private readonly ShellWordExpander _expander;
    private Context _context;
    private string? _problem;
    private string? _previewProblem;
    private bool _hasTested;
    private bool _canSkipOperations;
    private bool _continuesAfterFailure;
    private bool _isAtStart = true;

    private HostCommandAnalyzer(StrictShellParseResult script, Context context)
    {
        _script = script;
        _context = context;
        _expander = new(script, DeclaredCredentials.None);
    }

    /// <summary>Analyzes one form of a step's command, without the policy's declared tools.</summary>
    public static HostCommandEffects Analyze(PlannedStep step, StepCommand command) => Analyze(step, command, []);

    /// <summary>Returns whether the command changes something, and <c>rollback: auto</c> appears to cover all of it. Use it for advice.</summary>
    public static bool CanRestoreEverything(StepCommand command, string directory) =>
        Analyze(command, directory, null, []) is { Problem: null } effects
        && effects.Operations.Any(operation => operation.Kind != HostOperationKind.EnterDirectory)
        && !effects.Operations.SelectMany(HostChangeItems.ListSaved).Any(HostPaths.IsProtected);

    /// <summary>Analyzes an ad hoc command as typed, without the policy's declared tools.</summary>
    public static HostCommandEffects AnalyzeTyped(string text, string? directory, string? account) =>
        Analyze(new StepCommand { Argv = [AdHocScript.Header + text], Shell = true }, new Context(directory, account, [], 0));

    /// <summary>Analyzes one form of a step's command in the way in which its saved items were planned.</summary>
    public static HostCommandEffects AnalyzeSaved(PlannedStep step, StepCommand command) => step.HostChange is { IsExpandedOnHost: true }
        ? AnalyzeTrees(command, CreateTreeContext(step, []))
        : Analyze(step, command);

    /// <inheritdoc cref="AnalyzeForUndo"/>
    public static HostCommandEffects AnalyzeWithTrees(PlannedStep step) => AnalyzeForUndo(step, step.Command, []);

    /// <summary>Lists the operations that can be recognized, whatever else the command does.</summary>
    public static ImmutableArray<HostOperation> ListKnownOperations(PlannedStep step) =>
        ShellConnectors.Contains(step.Connector) && step.Command.Edit is null
            ? AnalyzeTrees(step.Command, CreateTreeContext(step, [])).Operations
            : Analyze(step, step.Command).Operations;

    /// <summary>Also accepts the patterns, trees and containers that a host can save. No diff can be calculated for them.</summary>
    internal static HostCommandEffects AnalyzeForUndo(PlannedStep step, StepCommand command, ImmutableArray<DeclaredTool> tools)
    {
        var effects = Analyze(step, command, tools);
        var isScript = ShellConnectors.Contains(step.Connector) && command.Edit is null;
        return isScript ? AddTrees(effects, command, CreateTreeContext(step, tools)) : effects;
    }

    internal static HostCommandEffects Analyze(PlannedStep step, StepCommand command, ImmutableArray<DeclaredTool> tools) =>
        ShellConnectors.Contains(step.Connector)
            ? Analyze(command, step.WorkingDirectory, step.Become, tools)
            : CreateUnknown("a playbook can change anything");

    internal static HostCommandEffects Analyze(StepCommand command, string directory, string? account, ImmutableArray<DeclaredTool> tools)
    {
        if (command.Edit is { } edit)
            return FileEditEffects.Analyze(edit, account);
        var effects = Analyze(command, new Context(directory == "/work" ? null : directory, account, tools, 0));
        if (effects.Problem is not null || ActionRequestFinder.FindAction(command, tools) is not { } action)
            return effects;
        var problem = $"a URL names an action ({action})";
        return effects with { Problem = problem, PreviewProblem = problem };
    }

    private static Context CreateTreeContext(PlannedStep step, ImmutableArray<DeclaredTool> tools) =>
        new(step.WorkingDirectory == "/work" ? PathPatternReader.StartDirectory : step.WorkingDirectory, step.Become, tools, 0);

    private static HostCommandEffects AddTrees(HostCommandEffects literal, StepCommand command, Context context)
    {
        if (literal.Problem is null)
            return literal;
        var effects = AnalyzeTrees(command, context);
        if (effects.Problem is not null)
            return literal with { Problem = effects.Problem };
        var hasAction = ActionRequestFinder.FindAction(command, context.Tools) is not null;
        return hasAction ? literal : effects with { PreviewProblem = literal.PreviewProblem };
    }

    private static HostCommandEffects AnalyzeTrees(StepCommand command, Context context)
    {
        var effects = Analyze(command, context with { ReadsTrees = true });
        return effects with { Operations = ExpandedChangeItems.JoinNewDirectories(effects.Operations) };
    }

    private static HostCommandEffects CreateUnknown(string problem) => new([], problem, problem);

    private static HostCommandEffects Analyze(StepCommand command, Context context)
    {
        try
        {
            var script = ReadOnlyCommandVerifier.ParseCommand(command, allowsBracesInHereDocuments: true);
            return new HostCommandAnalyzer(script, context) { _continuesAfterFailure = AdHocScript.IsPromptLine(command) }.ReadScript();
        }
        catch (UnsupportedShellException error)
        {
            return CreateUnknown($"it uses {error.Message}");
        }
    }

    private HostCommandEffects ReadScript()
    {
        CheckVariables(allowsVersions: _context.ReadsTrees);
        if (!_script.ArithmeticOperands.TrueForAll(_expander.IsNumber))
            throw new UnsupportedShellException("arithmetic on a value that may not be an integer");
        foreach (var statement in _script.Statements)
        {
            var count = _operations.Count;
            var isFallback = statement is { Joiner: "||", Command.Words: [{ Literal: "true" or ":" }] };
            _isAtStart &= isFallback || statement is { IsNested: false, IsPiped: false, IsCompound: false, Joiner: not "||" };
            try
            {
                ReadStatement(statement);
            }
            catch (UnsupportedShellException error)
            {
                _problem ??= $"it uses {error.Message}";
                _isAtStart = false;
            }

            if (_operations.Count > count)
                CheckPosition(statement);
        }

        // Release 1.0.0 can run a step without containers, and must get the same result.
        if (_context.ReadsTrees && !_operations.Exists(operation => operation.IsContainer))
            CheckVariables(allowsVersions: false);
        if (_operations.Find(operation => operation is { Kind: HostOperationKind.Write, Content: null }) is { } write)
            _previewProblem ??= $"the new content of {write.Target} is known only at run time";
        return new([.. _operations], _problem, _problem ?? _previewProblem) { CanSkipOperations = _canSkipOperations };
    }

    private void CheckVariables(bool allowsVersions)
    {
        foreach (var name in _script.Assignments.Select(assignment => assignment.Name).Distinct(StringComparer.Ordinal))
        {
            if (allowsVersions && ComposeVariables.NamesVersion(name))
                continue;
            var values = _expander.GetAssignedValues(name);
            if (!ReadOnlyVariableRules.IsAssignmentAllowed(name, _script.Exported.Contains(name), values, DeclaredCredentials.None))
                throw new UnsupportedShellException($"the variable {name}, which may change what a program does");
        }
    }

    private void CheckPosition(ShellStatement statement)
    {
        if (statement.IsNested && _script.HasLoop)
            _problem ??= "it makes changes in a loop";
        if (statement.IsNested || statement.Joiner == "||" || (statement.Joiner == "&&" && _hasTested))
            _previewProblem ??= "a change depends on a condition";
        var rest = _script.Statements.SkipWhile(other => other != statement);
        // At a prompt, a later command hides the failure of this one.
        _canSkipOperations |= _continuesAfterFailure && rest.Skip(1).Any(other => other is { Joiner: null, IsNested: false, IsPiped: false });
        _canSkipOperations |= statement.IsNested || (statement.Joiner is not null && rest.Any(other => other.Joiner != "&&"));
    }

    private void ReadStatement(ShellStatement statement)
    {
        _hasTested |= statement.IsCompound;
        foreach (var output in statement.Outputs)
        {
            var content = output.IsStandardOutput && statement is { IsCompound: false, Outputs.Count: 1 } ? ReadOutput(statement) : null;
            var path = ToPath(ExpandWord(output.Path));
            RefuseWildcard(path);
            Add(new(HostOperationKind.Write, path) { Switches = output.Appends ? "a" : "", Content = content }, _context.Account);
        }

        if (statement.Command is not { } command)
            return;
        var (program, arguments, account) = ExpandCall(command);
        _hasTested |= program is "test" or "[" or "grep" or "cmp" or "diff";
        if (program == "umask")
            _previewProblem ??= "it sets the umask";
        if (program is "cd" or "pushd" or "popd")
            EnterDirectory(statement, program, arguments);
        else if (!IsRead(command))
            ReadChange(statement, program, arguments, account);
        else
            _isAtStart &= program is "set" or "export" or "echo" or "true" or ":";
    }

    private bool IsRead(UnexpandedCommand command) =>
        ReadOnlyCommandVerifier.VerifyScriptCommand(command, _expander, DeclaredCredentials.None, _context.Tools, allowsSudo: true)
            .FailureReason is null;

    private void ReadChange(ShellStatement statement, string program, IReadOnlyList<ShellWord> arguments, string? account)
    {
        if (program is "sh" or "bash" && arguments is [{ Text: "-c" }, { Dynamic: false, IsPattern: false } code] && _context.Depth < MaxNestedShells)
        {
            var script = new StepCommand { Argv = [$"#!/bin/{program}\n{code.Text}"], Shell = true };
            var inner = Analyze(script, _context with { Account = account, Depth = _context.Depth + 1 });
            _operations.AddRange(inner.Operations.Select(operation => operation with { IsLeadingStop = operation.IsLeadingStop && _isAtStart }));
            _isAtStart = false;
            _canSkipOperations |= inner.CanSkipOperations;
            _problem ??= inner.Problem;
            _previewProblem ??= inner.PreviewProblem;
            return;
        }

        var input = program == "tee" ? ReadInput(statement) : null;
        _pathPatterns.Clear();
        var operations = FileCommandReader.Create(program, arguments, ToPath, _context.ReadsTrees)?.ReadOperations(input)
            ?? (_context.ReadsTrees ? TreeCommandReader.Read(program, arguments, ToPath) : null)
            ?? ServiceCommandReader.Read(program, arguments)
            ?? (_context.ReadsTrees && program == "docker" ? ReadContainers(statement, arguments) : null)
            ?? throw new UnsupportedShellException($"a call of {program} whose changes Cavra does not know");
        foreach (var operation in operations.ToList())
            Add(operation, account);
        if (arguments.Any(word => word.IsPattern && !_pathPatterns.Contains(word.Text)))
            throw new UnsupportedShellException($"a wildcard or ~ in an argument of {program} that is not a path");
    }

    private List<HostOperation>? ReadContainers(ShellStatement statement, IReadOnlyList<ShellWord> arguments)
    {
        var variables = ComposeVariables.Find(_script, _expander);
        // Only the host knows which variables sudo passes on.
        if (variables is not [] && GetProgram(ExpandWord(statement.Command!.Words[0])) != "docker")
            return null;
        // On its own, a cleanup has nothing to undo.
        if (ContainerCommandReader.IsCleanup(arguments) && _operations.Exists(operation => operation.IsContainer))
            return [ContainerCommandReader.CreateCleanup()];
        return ContainerCommandReader.Read(arguments, _context.Directory, variables);
    }

    private void RefuseWildcard(string path)
    {
        if (_context.ReadsTrees && PathPatternReader.HasWildcard(path))
            throw new UnsupportedShellException($"a wildcard in the destination {path}");
    }

    private void Add(HostOperation operation, string? account)
    {
        if (operation is { Kind: HostOperationKind.Write, Target: "/dev/null" or "/dev/stdout" or "/dev/stderr" })
            return;
        if ((operation.Source + operation.Name).Any(char.IsControl))
            throw new UnsupportedShellException("a name with a control character");
        // The step's files do not exist on the host yet when it checks for links and directories.
        if (HostPaths.IsStepFile(operation.Target) || (operation.KeepsSourceLink && HostPaths.IsStepFile(operation.Source)))
            throw new UnsupportedShellException("the step's own files other than as the source of cp or install");
        if (operation.Source.Length > 0 || operation.Kind is HostOperationKind.Extract or HostOperationKind.EnterDirectory)
            RefuseWildcard(operation.Target);
        var usesStepFiles = HostPaths.IsStepFile(operation.Target + "/")
            || (HostPaths.IsStepFile(operation.Source) && PathPatternReader.HasWildcard(operation.Source));
        if (_context.ReadsTrees && usesStepFiles)
            throw new UnsupportedShellException("a wildcard or a directory among the step's own files");
        var isStop = operation is { Kind: HostOperationKind.Service, Name: "stop", IsContainer: false };
        _isAtStart &= isStop || operation is { Kind: HostOperationKind.EnterDirectory } or { Kind: HostOperationKind.Service, Name: "disable" };
        _operations.Add(operation with { Account = account, IsLeadingStop = isStop && _isAtStart, IsExpandedOnHost = _context.ReadsTrees });
    }

    private void EnterDirectory(ShellStatement statement, string program, IReadOnlyList<ShellWord> arguments)
    {
        var isCertain = program == "cd" && statement is { IsNested: false, IsPiped: false, Joiner: null };
        var directory = isCertain && arguments is [{ Dynamic: false } operand] ? FindPath(operand) : null;
        _context = _context with { Directory = directory };
        _isAtStart &= directory is not null;
        if (directory is not null)
            Add(new(HostOperationKind.EnterDirectory, directory), _context.Account);
    }

    private string? FindPath(ShellWord word) =>
        _context.ReadsTrees && word.Text is [not '-', ..] ? PathPatternReader.ToPath(word, _context.Directory) : HostPaths.Normalize(word.Text);

    private (string Program, IReadOnlyList<ShellWord> Arguments, string? Account) ExpandCall(UnexpandedCommand command)
    {
        var program = GetProgram(ExpandWord(command.Words[0]));
        IReadOnlyList<ShellWord> arguments = [.. command.Words.Skip(1).Select(ExpandWord)];
        return BecomeInvocation.IsSudoOrDoas(program) && BecomeInvocation.Parse(program, arguments) is { AssignedVariables: [] } sudo
            ? (GetProgram(arguments[sudo.CommandIndex]), [.. arguments.Skip(sudo.CommandIndex + 1)], sudo.Account)
            : (program, arguments, _context.Account);
    }

    private static string GetProgram(ShellWord word) =>
        !word.Dynamic && (!word.Text.Contains('/', StringComparison.Ordinal) || SystemFolders.Contains(HostPaths.GetParent(word.Text)))
            ? Path.GetFileName(word.Text)
            : throw new UnsupportedShellException($"a call of {(word.Dynamic ? "a program" : word.Text)} whose changes Cavra does not know");

    private ShellWord ExpandWord(UnexpandedWord word)
    {
        var value = ExpandConstant(word);
        if (!value.Dynamic || !_context.ReadsTrees)
            return value;
        return PathPatternReader.ReadWord(word, _context.Account, ExpandConstant) ?? value;
    }

    /// <summary>Returns the word's only possible value, or else a dynamic word.</summary>
    private ShellWord ExpandConstant(UnexpandedWord word) =>
        _expander.ExpandArguments([word]).Take(2).ToList() is [[var only]] ? only : new("", Dynamic: true);

    private string ToPath(ShellWord word)
    {
        if (word.Dynamic || word.Text is "" or "-")
            throw new UnsupportedShellException("a path that is computed at run time");
        if (_context.ReadsTrees)
        {
            _pathPatterns.Add(word.Text);
            return PathPatternReader.ToPath(word, _context.Directory)
                ?? throw new UnsupportedShellException($"the path {word.Text}, which has '..', a quoted wildcard or an unknown directory");
        }

        return HostPaths.Normalize(word.Text.StartsWith('/') || _context.Directory is null ? word.Text : $"{_context.Directory}/{word.Text}")
            ?? throw new UnsupportedShellException($"the path {word.Text}, which is not a plain absolute path (write the full path, or set 'cwd')");
    }

    /// <summary>Returns what a command prints, or null if only the host can tell.</summary>
    private ContentSource? ReadOutput(ShellStatement statement)
    {
        if (statement.Command is not { } command)
            return new("");
        try
        {
            var (program, arguments, _) = ExpandCall(command);
            var texts = arguments.Select(word => word.Text).ToList();
            return arguments.Any(word => word.Dynamic) ? null : program switch
            {
                ":" or "true" => new(""),
                "echo" when !arguments.Any(word => word.IsPattern) => ReadEcho(texts),
                "printf" => new("") { Filters = [["printf", .. texts]] },
                "cat" when texts.Count == 0 => ReadInput(statement),
                "cat" when !texts.Exists(text => text.StartsWith('-')) => new("") { Files = [.. arguments.Select(ToPath)] },
                "sed" => FileCommandReader.Create(program, arguments, ToPath)!.ReadSedOutput(ReadInput(statement)),
                _ => null,
            };
        }
        catch (UnsupportedShellException)
        {
            return null;
        }
    }

    // Shells disagree about backslashes and about options other than -n.
    private static ContentSource? ReadEcho(List<string> words)
    {
        var omitsLineBreak = words is ["-n", ..];
        var text = string.Join(' ', words.Skip(omitsLineBreak ? 1 : 0));
        return text is ['-', 'e' or 'E' or 'n', ..] || text.Contains('\\', StringComparison.Ordinal)
            ? null
            : new(omitsLineBreak ? text : text + "\n");
    }

    private ContentSource? ReadInput(ShellStatement statement) => statement switch
    {
        { InputText: { } text } => ExpandConstant(text) is { Dynamic: false } known ? new(known.Text) : null,
        { InputFile: { } file } =>
            ExpandWord(file) is { Dynamic: false } word && FindPath(word) is { } path ? new("") { Files = [path] } : null,
        { Command.Producer: { } producer } =>
            _script.Statements.Find(other => other.Command == producer) is { Outputs: [] } source ? ReadOutput(source) : null,
        _ => null,
    };

    /// <param name="Directory">The working directory, or null if it is unknown.</param>
    private sealed record Context(string? Directory, string? Account, ImmutableArray<DeclaredTool> Tools, int Depth)
    {
        public bool ReadsTrees { get; init; }
    }
}

using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.CommandAnalysis.Proof;
using Cavra.Actors.Hosts.Operations;
using Cavra.Actors.Hosts.Paths;
using Cavra.Actors.Hosts.Programs;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Hosts.Commands;

/// <summary>Where and as whom a command runs.</summary>
/// <param name="Directory">The working directory, or null if it is unknown.</param>
internal sealed record OperationContext(string? Directory, string? Account)
{
    /// <inheritdoc cref="OperationScope.ReadsTrees"/>
    public bool ReadsTrees { get; init; }

    /// <summary>The programs to read.</summary>
    public ProgramSet Programs { get; init; } = ProgramSet.Containers;

    /// <summary>The number of <c>sh -c</c> calls around the command.</summary>
    public int Depth { get; init; }

    /// <summary>Whether to read an expression with a wildcard as if it were quoted, to find out whether quotes would help.</summary>
    public bool QuotesExpressions { get; init; }

    /// <summary>Whether the command has entered a directory that is not known.</summary>
    public bool HasLostDirectory { get; init; }

    public OperationScope CreateScope() => new(Directory, Account, ReadsTrees);

    public OperationScope CreateScope(HostStatement statement, bool followsContainers = false) => new(Directory, Account, ReadsTrees)
    {
        ReadInput = () => ContentReader.ReadInput(statement, this),
        FollowsContainers = followsContainers,
    };
}

/// <summary>Puts the operations of a command's calls in order. They are complete only if every other call is a proven read.</summary>
internal sealed class OperationCollector
{
    private const int MaxNestedShells = 3;

    private readonly List<HostOperation> _operations = [];
    private readonly HostCommand _command;
    private OperationContext _context;
    private string? _problem;
    private string? _previewProblem;
    private ProgramSet _programs;
    private bool _hasTested;
    private bool _canSkipOperations;
    private bool _isAtStart = true;

    /// <summary>Whether the command has named its directory. Otherwise, the shell may know it with or without its links.</summary>
    private bool _isDirectoryNamed;

    private OperationCollector(HostCommand command, OperationContext context)
    {
        _command = command;
        _context = context;
    }

    private bool HasContainers => _operations.Exists(operation => operation.IsContainer);

    public static HostCommandEffects Collect(HostCommand command, OperationContext context)
    {
        if (FindUnsupported(command, allowsVersions: context.ReadsTrees) is { } before)
            return HostCommandEffects.ForProblem($"it uses {before}");
        var collector = new OperationCollector(command, context);
        var effects = collector.ReadStatements();

        // A variable that names a version is harmless only in a command with containers.
        if (!collector.HasContainers && FindUnsupported(command, allowsVersions: false) is { } after)
            return HostCommandEffects.ForProblem($"it uses {after}");
        return effects;
    }

    private static string? FindUnsupported(HostCommand command, bool allowsVersions)
    {
        if (command.UnsupportedSyntax is { } syntax)
            return syntax;
        if (command.UnsafeVariables.FirstOrDefault(name => !(allowsVersions && ComposeVariables.NamesVersion(name))) is { } variable)
            return $"the variable {variable}, which may change what a program does";
        if (command.HasUnsafeArithmetic)
            return "arithmetic on a value that may not be an integer";
        return null;
    }

    private static UnsupportedShellException CreateUnknownCallError(string program) => new($"a call of {program} whose changes Cavra does not know");

    private HostCommandEffects ReadStatements()
    {
        foreach (var (index, statement) in _command.Statements.Index())
        {
            var count = _operations.Count;
            var isFallback = statement is { Syntax.Joiner: "||", Syntax.Command.Words: [{ Literal: "true" or ":" }] };
            _isAtStart &= isFallback || statement.Syntax is { IsNested: false, IsPiped: false, IsCompound: false, Joiner: not "||" };
            _hasTested |= statement.Syntax.IsCompound;
            try
            {
                ReadOutputs(statement);
                ReadCall(statement);
            }
            catch (UnsupportedShellException error)
            {
                _problem ??= $"it uses {error.Message}";
                _isAtStart = false;
            }

            if (_operations.Count > count)
                CheckPosition(statement.Syntax, _command.Statements.Skip(index + 1).Select(later => later.Syntax));
        }

        if (_operations.Find(operation => operation is { Kind: HostOperationKind.Write, Content: null }) is { } write)
            _previewProblem ??= $"the new content of {write.Target} is known only at run time";
        return new([.. _operations], _problem, _problem ?? _previewProblem) { CanSkipOperations = _canSkipOperations, Programs = _programs };
    }

    private void CheckPosition(ShellStatement statement, IEnumerable<ShellStatement> later)
    {
        if (statement.IsNested && _command.HasLoop)
            _problem ??= "it makes changes in a loop";
        if (statement.IsNested || statement.Joiner == "||" || (statement.Joiner == "&&" && _hasTested))
            _previewProblem ??= "a change depends on a condition";

        // At a prompt, a later command hides the failure of this one.
        if (AdHocScript.IsPromptLine(_command.Source))
            _canSkipOperations |= later.Any(other => other is { Joiner: null, IsNested: false, IsPiped: false });
        _canSkipOperations |= statement.IsNested || statement.Joiner == "||";
        _canSkipOperations |= statement.Joiner == "&&" && later.Any(other => other.Joiner != "&&");
    }

    private void ReadOutputs(HostStatement statement)
    {
        foreach (var (output, file) in statement.Syntax.Outputs.Zip(statement.OutputPaths))
        {
            var scope = _context.CreateScope();
            var write = new HostOperation(HostOperationKind.Write, scope.ToPath(scope.Resolve(file))) { Switches = output.Appends ? "a" : "" };
            RefuseWildcard(write.Target);
            if (output.IsStandardOutput && statement.Syntax is { IsCompound: false, Outputs.Count: 1 })
                write = write with { Content = ContentReader.ReadOutput(statement, _context) };
            Add(write, _context.Account);
        }
    }

    private void ReadCall(HostStatement statement)
    {
        if (statement.Call is null)
            return;
        var scope = _context.CreateScope(statement, HasContainers);
        var call = scope.Resolve(_context.QuotesExpressions ? statement.Call.QuoteExpressions() : statement.Call);
        if (!statement.IsRead && TryReadReload(call))
            return;
        var program = call.Program;
        if (program.Length == 0)
            throw CreateUnknownCallError(call.Name.Value.Dynamic ? "a program" : call.Name.Text);

        _hasTested |= program is "test" or "[" or "grep" or "cmp" or "diff";
        if (program == "umask")
            _previewProblem ??= "it sets the umask";
        if (program is "cd" or "pushd" or "popd")
            EnterDirectory(statement.Syntax, call, scope);
        else if (statement.IsRead)
            _isAtStart &= program is "set" or "export" or "echo" or "true" or ":";
        else if (call.InnerScript is { } script && _context.Depth < MaxNestedShells)
            ReadInnerScript(script, call.Account ?? _context.Account);
        else
            ReadChange(call, scope);
    }

    private bool TryReadReload(ProgramCall call)
    {
        var account = call.Account ?? _context.Account;
        if (ReloadCall.Read(call, account, _context.Directory, !_context.HasLostDirectory) is { } reload)
        {
            _operations.Add(reload with { Account = account, IsExpandedOnHost = _context.ReadsTrees });
            if (ReloadCall.IsSignal(call))
                _previewProblem ??= "the processes that it signals are known only at run time";
        }
        else if (!ReloadCall.IsConfigTest(call))
        {
            return false;
        }

        _isAtStart = false;
        return true;
    }

    private void ReadInnerScript(StepCommand script, string? account)
    {
        var inner = HostCommand.Read(script, _command.Tools).GetEffects(_context with { Account = account, Depth = _context.Depth + 1 });
        _operations.AddRange(inner.Operations.Select(operation => operation with { IsLeadingStop = operation.IsLeadingStop && _isAtStart }));
        _isAtStart = false;
        _canSkipOperations |= inner.CanSkipOperations;
        Require(inner.Programs);
        _problem ??= inner.Problem;
        _previewProblem ??= inner.PreviewProblem;
    }

    private void ReadChange(ProgramCall call, OperationScope scope)
    {
        var program = HostPrograms.Find(call);
        if (program is null || program.GetUndoSet(call) > _context.Programs)
            throw CreateUnknownCallError(call.Program);
        var operations = program.ReadOperations(call, scope) ?? throw CreateUnknownCallError(call.Program);
        Require(program.GetUndoSet(call));
        foreach (var operation in operations.ToList())
            Add(operation, call.Account ?? _context.Account);
        if (call.Arguments.Any(word => word.Value.IsPattern && !scope.IsUsedAsPath(word)))
            throw new UnsupportedShellException($"a wildcard or ~ in an argument of {call.Program} that is not a path");
    }

    private void Require(ProgramSet programs) => _programs = programs > _programs ? programs : _programs;

    private void EnterDirectory(ShellStatement statement, ProgramCall call, OperationScope scope)
    {
        string? directory = null;
        if (call is { Program: "cd", Arguments: [var operand] } && statement is { IsNested: false, IsPiped: false, Joiner: null })
        {
            directory = scope.FindPath(operand);
            _isDirectoryNamed |= operand.Text.StartsWith('/');
        }

        // Unlike the kernel, cd removes the name before each `..` without following it.
        var usesParent = directory is not null && HostPaths.HasParent(directory);
        if (usesParent)
            directory = _isDirectoryNamed && directory!.StartsWith('/') ? HostPaths.RemoveParents(directory) : null;
        _context = _context with { Directory = directory, HasLostDirectory = directory is null };
        _isAtStart &= directory is not null;
        if (directory is not null)
            Add(new(HostOperationKind.EnterDirectory, directory) { UsesParent = usesParent }, _context.Account);
    }

    private void Add(HostOperation operation, string? account)
    {
        if (operation is { Kind: HostOperationKind.Write, Target: "/dev/null" or "/dev/stdout" or "/dev/stderr" })
            return;
        CheckPaths(operation);
        if (ListPaths(operation).Where(HostPaths.HasParent).ToList() is [_, ..] paths)
        {
            paths.ForEach(RefuseMovedDirectory);
            operation = operation with { UsesParent = true };
        }

        var isStop = operation is { Kind: HostOperationKind.Service, Name: "stop", IsContainer: false };
        _isAtStart &= isStop || operation is { Kind: HostOperationKind.EnterDirectory } or { Kind: HostOperationKind.Service, Name: "disable" };
        _operations.Add(operation with { Account = account, IsLeadingStop = isStop && _isAtStart, IsExpandedOnHost = _context.ReadsTrees });
    }

    private void CheckPaths(HostOperation operation)
    {
        if ((operation.Source + operation.Name).Any(char.IsControl))
            throw new UnsupportedShellException("a name with a control character");

        // The step's files do not exist on the host yet when it checks for links and directories.
        if (HostPaths.IsStepFile(operation.Target) || (operation.KeepsSourceLink && HostPaths.IsStepFile(operation.Source)))
            throw new UnsupportedShellException("the step's own files other than as the source of cp or install");
        if (operation.Source.Length > 0 || operation.Kind is HostOperationKind.Extract or HostOperationKind.EnterDirectory)
            RefuseWildcard(operation.Target);
        var matchesStepFiles = HostPaths.IsStepFile(operation.Source) && PathPatternReader.HasWildcard(operation.Source);
        if (_context.ReadsTrees && (matchesStepFiles || HostPaths.IsStepFile(operation.Target + "/")))
            throw new UnsupportedShellException("a wildcard or a directory among the step's own files");
    }

    private static string[] ListPaths(HostOperation operation) => operation.Kind switch
    {
        HostOperationKind.Service => [],
        HostOperationKind.Symlink or HostOperationKind.Checkout => [operation.Target],
        _ => [operation.Target, operation.Source],
    };

    /// <summary>A moved directory has another parent than the one that a host finds before the step.</summary>
    private void RefuseMovedDirectory(string path)
    {
        var moved = _operations.Where(operation => operation.Kind == HostOperationKind.Move).Select(operation => operation.Source);
        if (moved.Any(source => HostPaths.IsBelow(path, HostPaths.RemoveParents(source))))
            throw new UnsupportedShellException($"the path {path}, which leads through a directory that it has moved");
    }

    private void RefuseWildcard(string path)
    {
        if (_context.ReadsTrees && PathPatternReader.HasWildcard(path))
            throw new UnsupportedShellException($"a wildcard in the destination {path}");
    }
}

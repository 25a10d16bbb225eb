using Cavra.Actors.CommandAnalysis.Proof;
using Cavra.Actors.Hosts.Calls;
using Cavra.Actors.Hosts.Commands;
using Cavra.Actors.Hosts.Operations;
using Cavra.Actors.Hosts.Paths;
using Cavra.Actors.Hosts.Programs;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Hosts.Inspections;

/// <summary>Finds the scripts that a typed command runs or sources, also behind wrappers, pipes and redirections.</summary>
public sealed class NamedScriptFinder
{
    /// <summary>The doubt about a script whose present content can still be shown.</summary>
    public const string MayBeWritten = "an earlier command may change it";

    private const int MaxScripts = 10;
    private const int MaxNestedShells = 8;
    private const string UnknownFile = "Cavra cannot tell which file that is";
    private static readonly string[] HarmlessPrograms = ["cd", "chmod", "set", "export", "source", ".", "systemctl", "service", "sleep", "mkdir"];

    private readonly List<(NamedScript Script, string? Account)> _found = [];
    private readonly List<HostCommandEffects> _earlier;
    private readonly bool _mentionsScript;
    private string? _directory;
    private bool _hasOtherHome;
    private bool _mayHaveWritten;
    private int _depth;

    private NamedScriptFinder(PlannedStep step, IEnumerable<PlannedStep> earlierChanges)
    {
        _earlier = [.. earlierChanges.Where(change => !IsHarmless(change)).Select(HostCommandAnalyzer.AnalyzeWithTrees)];
        _mentionsScript = ScriptUseReader.MentionsScript(HostCommand.Read(step.Command, []).Text);
        _hasOtherHome = step.Become is not null;
        _directory = step.WorkingDirectory == "/work" ? "." : step.WorkingDirectory;
    }

    /// <summary>Returns each script, with the user who runs it or null for the login user.</summary>
    /// <param name="earlierChanges">The request's earlier changes on the same hosts.</param>
    public static List<(NamedScript Script, string? Account)> Find(PlannedStep step, IEnumerable<PlannedStep> earlierChanges)
    {
        if (step.Action is not StepAction.Run)
            return [];
        var finder = new NamedScriptFinder(step, earlierChanges);
        finder.ReadCommand(step.Command, step.Become);
        var scripts = finder._found.GroupBy(entry => entry.Script.Path).Select(uses => uses.MinBy(use => use.Script.Doubt is null)).ToList();
        return [.. scripts.Take(MaxScripts), .. scripts.Skip(MaxScripts).Select(entry => (AddLimit(entry.Script), entry.Account))];

        static NamedScript AddLimit(NamedScript script) => script with { Doubt = $"the command names more than {MaxScripts} scripts" };
    }

    private static bool IsHarmless(PlannedStep step) => step.Action is StepAction.Run
        && HostCommand.Read(step.Command, []) is { UnsupportedSyntax: null } parsed && parsed.Statements.All(IsHarmless);

    private static bool IsHarmless(HostStatement statement) => statement.OutputPaths.All(path => path.Literal == "/dev/null")
        && (statement.IsRead || statement.Call is null || HarmlessPrograms.Contains(statement.Call.Program));

    private static bool MayWrite(HostOperation operation, string path)
    {
        if (operation.Kind is HostOperationKind.Service or HostOperationKind.EnterDirectory or HostOperationKind.ChangeMode
            or HostOperationKind.ChangeOwner or HostOperationKind.MakeDirectory or HostOperationKind.MakeParents)
            return false;
        if (operation.IsExpandedOnHost || operation.Kind == HostOperationKind.Extract)
            return true;
        // Links can give the file other paths, so a common name is enough.
        var names = path.Split('/');
        return names.Contains(Path.GetFileName(operation.Target.TrimEnd('/')))
            || (operation.Source.Length > 0 && names.Contains(Path.GetFileName(operation.Source.TrimEnd('/'))))
            || (operation.Source.EndsWith('.') && path.Contains(operation.Target, StringComparison.Ordinal));
    }

    private static HostWord JoinWords(ImmutableArray<HostWord> words) =>
        words.FirstOrDefault(word => word.Literal is null) ?? HostWord.FromText(string.Join(' ', words.Select(word => word.Literal)));

    private void ReadCommand(StepCommand command, string? account)
    {
        var parsed = HostCommand.Read(command, []);
        if (parsed.UnsupportedSyntax is not null && ScriptUseReader.MentionsScript(parsed.Text))
            AddUncovered("the scripts that the command names", "Cavra cannot read the command");
        foreach (var statement in parsed.Statements)
        {
            if (statement.Call is { Program: "cd" or "pushd" or "popd" } call)
            {
                // A subshell or a branch can limit the effect of cd.
                _directory = BranchRegex.IsMatch(parsed.Text) || call.Arguments is not [var target] ? null : Locate(target);
            }
            else if (statement is { Call: { } other } && (!statement.IsRead || other.InnerScript is not null))
            {
                foreach (var use in ScriptUseReader.Read(other))
                    AddUse(use with { Account = use.Account ?? other.Account }, statement, account);
            }

            _mayHaveWritten |= !IsHarmless(statement);
        }
    }

    /// <param name="account">The user of the shell that has the statement.</param>
    private void AddUse(ScriptUse use, HostStatement statement, string? account)
    {
        if (use is { GetsInputAsArguments: true, Kind: ScriptUseKind.Input })
            AddUncovered("the scripts that xargs names", "they are known only when it runs");
        else if (use.Kind == ScriptUseKind.Input)
            AddInput(use, statement, account);
        else if (use.Launcher is not null)
            AddUncovered(use.Kind == ScriptUseKind.ShellCode ? "the scripts in the code" : use.Word!.Text, $"it is passed to {use.Launcher}");
        else if (use.Kind == ScriptUseKind.ShellCode)
            ReadCode(use, account);
        else
            AddFile(use, use.Account ?? account);
    }

    /// <summary>The shell opens a redirected file, so neither a wrapper's user nor its directory applies.</summary>
    private void AddInput(ScriptUse use, HostStatement statement, string? account)
    {
        if (statement.InputFile is { Literal: PipedInput.Path })
        {
            AddUncovered("other scripts that the piped script may run", "only the piped script itself is sent");
        }
        else if (statement.InputFile is { } file)
        {
            AddFile(new(ScriptUseKind.File, file), account);
        }
        else if (statement.InputText is { } text)
        {
            AddInputText(use, text, statement, account);
        }
        else if (statement.Producer is { Call: { Program: "cat" } cat } producer && !cat.Arguments.Any(word => word.Start.StartsWith('-')))
        {
            foreach (var word in cat.Arguments)
                AddFile(new(ScriptUseKind.File, word), cat.Account ?? account);
            if (cat.Arguments.IsEmpty)
                AddInput(use, producer, account);
        }
        else if (statement.Producer?.Call is { Program: "echo" or "printf" } printer)
        {
            AddInputText(use, JoinWords(printer.Arguments), statement, account);
        }
        else if (statement.Syntax.Command?.Input == StdinSource.Data)
        {
            AddUncovered($"the input of {use.Reader}", "another command supplies it");
        }
    }

    /// <summary>Approvers read such code in the command, but it can name scripts in turn.</summary>
    private void AddInputText(ScriptUse use, HostWord text, HostStatement statement, string? account)
    {
        foreach (var inner in ScriptUseReader.ReadInputText(use.Reader, text))
        {
            if (inner.Word is not null && (use.Launcher is null || ScriptUseReader.MentionsScript(inner.Word.Text)))
                AddUse(use with { Kind = inner.Kind, Word = inner.Word }, statement, account);
        }
    }

    private void ReadCode(ScriptUse use, string? account)
    {
        if (use.Word!.Literal is not { } code || _depth == MaxNestedShells)
        {
            if (use.Word.SourceFile is { } file)
                AddFile(new(ScriptUseKind.File, HostWord.FromText(file)), account);
            else if (_mentionsScript)
                AddUncovered("the code that the command computes", "it is known only when the command runs");
            return;
        }

        var outer = (_directory, _hasOtherHome);
        _directory = use.IsInOtherDirectory ? null : _directory;
        _hasOtherHome |= use.HasOtherHome || use.Account is not null;
        _depth++;
        ReadCommand(new() { Argv = [$"#!/bin/bash\n{code}"], Shell = true }, use.Account ?? account);
        _depth--;
        (_directory, _hasOtherHome) = outer;
    }

    private void AddFile(ScriptUse use, string? account)
    {
        var word = use.Word!;
        var isOnPath = use.Kind == ScriptUseKind.Program && word.Literal?.Contains('/', StringComparison.Ordinal) == false;
        var isAmbiguous = isOnPath || (use.IsInOtherDirectory && !word.Start.StartsWith('/'));
        if (isAmbiguous || Locate(word) is not { } path)
        {
            _found.Add((new(word.Literal ?? "a computed name") { Doubt = UnknownFile }, account));
            return;
        }

        if (HostPaths.IsBelow(path, "/proc") || (HostPaths.IsBelow(path, "/dev") && !HostPaths.IsBelow(path, "/dev/shm")))
            return;
        var mayBeWritten = _mayHaveWritten
            || _earlier.Exists(effects => effects.Problem is not null || effects.Operations.Any(operation => MayWrite(operation, path)));
        _found.Add((new(path) { IsSourced = use.IsSourced, Doubt = mayBeWritten ? MayBeWritten : null }, account));
    }

    private void AddUncovered(string name, string doubt) => _found.Add((new(name) { Doubt = doubt }, null));

    private string? Locate(HostWord word)
    {
        var path = word.Literal ?? (word.HasWildcard ? null : word.Pattern);
        if (path is null or "" or "-" || path.Any(char.IsControl))
            return null;
        if (word.Literal is null && path.StartsWith('~'))
            return _hasOtherHome && path.Split('/')[0] == "~" ? null : path;
        if (path.StartsWith('/'))
            return path;
        if (_directory is null)
            return null;
        return $"{_directory.TrimEnd('/')}/{(path.StartsWith("./", StringComparison.Ordinal) ? path[2..] : path)}";
    }

    private static BoundedRegex BranchRegex => field ??= new(@"(?:^|[\s;&|])(?:\(|(?:if|case|for|while)\s)|\$\(\s*cd\s|\|\|\s*cd\s");
}

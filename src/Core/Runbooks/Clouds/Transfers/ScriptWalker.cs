using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.CommandAnalysis.Values;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Clouds.Transfers;

/// <summary>
/// Visits the commands of a step in the order in which they run, with the known values of their variables. It follows functions, wrappers,
/// nested shells and the scripts of the step's folder.
/// </summary>
/// <param name="programs">The cloud's own programs, which build nothing.</param>
/// <param name="visitTransfer">Receives each transfer, while <see cref="Files"/> and <see cref="Resolve"/> describe its moment.</param>
internal sealed partial class ScriptWalker(SentFolder? folder, string[] programs, Action<ScriptWalker, Transfer> visitTransfer)
{
    private const int MaxDepth = 64;
    private const int MaxCalls = 10_000;

    /// <summary>The value of a variable in a case that cannot occur.</summary>
    private const char ImpossibleMark = '\u0003';

    private readonly ShellValueBudget _budget = new();
    private readonly HashSet<string> _runningScripts = new(StringComparer.Ordinal);
    private ScriptDirectories _directories = new([WorkerPath.Work]);

    // Where the script last asked for its directory. A variable can carry that past a `cd`.
    private IReadOnlyList<string> _reported = [WorkerPath.Unknown];
    private ShellEnvironment _environment = _ => [ShellValueResolver.UnknownValue];
    private int _depth;
    private int _calls;
    private int _temporaries;
    private bool _isDeferred;

    public WorkerFiles Files { get; } = new(folder);

    public FileEffects Effects => field ??= new(Files, Resolve);

    /// <summary>The script of the folder that is being visited, or null.</summary>
    public string? ScriptName { get; private set; }

    /// <summary>Whether the calls were too many or too deep to visit.</summary>
    public bool IsIncomplete { get; private set; }

    public bool HasChangedDirectory { get; private set; }

    /// <summary>The names that the script has given to <c>mc alias set</c>.</summary>
    public HashSet<string> Aliases { get; } = new(StringComparer.Ordinal);

    public void Walk(StepCommand command, string directory, IEnumerable<KeyValuePair<string, string>> variables)
    {
        _directories = new([WorkerPath.Combine("/", directory)]);
        KeyValuePair<string, string>[] own = [new("HOME", WorkerPath.Home), new(ShellIdioms.CurrentVariable, WorkerPath.CurrentMark)];
        foreach (var (name, value) in variables.Concat(own))
            SetVariable(name, [value]);
        if (!command.Shell)
            Visit([.. command.Argv.Select(word => new ShellWord(word))]);
        else if (ShebangInterpreter.FromScript(command.Argv[0]) is not { IsShell: false })
            WalkScript(command.Argv[0]);
    }

    /// <summary>Returns the absolute paths that a word can mean.</summary>
    public IEnumerable<string> Resolve(ShellWord word)
    {
        var path = WorkerPath.FromWord(word);
        return path.StartsWith(WorkerPath.CurrentMark, StringComparison.Ordinal)
            ? _reported.Select(directory => WorkerPath.Combine("/", directory + path[WorkerPath.CurrentMark.Length..]))
            : _directories.Current.Select(directory => WorkerPath.Combine(directory, path));
    }

    private static bool ReportsDirectory(ShellWord word) => word.Source?.Expansions.Any(expansion =>
        expansion.Name == ShellIdioms.CurrentVariable || ReportsDirectory(expansion.Operand)) == true;

    private void SetVariable(string name, string[] value)
    {
        var outer = _environment;
        _environment = wanted => wanted == name ? [value] : outer(wanted);
    }

    /// <summary>Returns the variables at the script's end.</summary>
    private ShellEnvironment WalkScript(string text)
    {
        var rewritten = ShellIdioms.Rewrite(AdHocScript.ToAnalyzedText(text), () => ++_temporaries);
        var parsed = ShellScriptParser.Parse(rewritten + "\n:", isBash: true);
        var script = new Script(parsed, _environment);
        var alwaysSet = new Dictionary<string, bool>(StringComparer.Ordinal);
        script.Resolver = new(parsed, GetInherited, _budget);
        WalkBody(script, function: "");

        // A trap or another script can call the remaining functions.
        foreach (var function in script.Bodies.Select(body => body.Key).Except(script.Called, StringComparer.Ordinal).ToList())
            RunNested(() => WalkBody(script, function), isDeferred: true);
        return parsed.Commands is [.., { Site: { } end }] ? script.Resolver.CreateEnvironment(end, isDeferred: false) : script.Inherited;

        IReadOnlyList<string[]> GetInherited(string name)
        {
            var values = script.Inherited(name);
            if (values is not [[[ShellValueResolver.UnknownPart]]] || name == ShellDefinition.Positional)
                return values;
            if (!alwaysSet.TryGetValue(name, out var isSet))
                alwaysSet[name] = isSet = ShellIdioms.IsAlwaysSet(text, name, script.Resolver.Definitions.ListAll(name).Count());
            return isSet ? [[$"{ImpossibleMark}"]] : values;
        }
    }

    private void WalkBody(Script script, string function)
    {
        script.Called.Add(function);
        var open = new List<(ShellFlowBlock Block, IReadOnlyList<string> Start)>();
        foreach (var command in script.Bodies[function])
        {
            _directories.MoveTo(command.Site!.Block, open);
            if (command.Words.Any(ReportsDirectory) || command.Assignments.Any(script.DirectoryVariables.Contains))
                _reported = _directories.Current;
            _environment = script.Resolver.CreateEnvironment(command.Site, isDeferred: command.Words is [{ Text: "trap" }, ..]);
            foreach (var file in command.Writes.SelectMany(word => ListForms(script, [word], command.Site)).SelectMany(form => form))
                Effects.Write(file, isTree: false);
            VisitCommand(script, command);
        }

        if (open.Count > 0)
            _directories.MoveTo(open[0].Block, open);
    }

    private void VisitCommand(Script script, ScriptCommand command)
    {
        if (command.Words is [] or [{ Text: ShellScriptParser.TestPseudoProgram or ShellScriptParser.ArithmeticPseudoProgram }, ..]
            or [{ Dynamic: false, Text: "echo" or "printf" or "test" or "[" }, ..])
            return;
        if (command.Words[0] is { Dynamic: false, Text: not "" and var name } && script.Bodies.Contains(name) && script.Running.Add(name))
        {
            Descend(() => WalkBody(script, name));
            script.Running.Remove(name);
            return;
        }

        var forms = ListForms(script, command.Words, command.Site!).FindAll(form => form.Count > 0);
        if (command.Words[0].Text is "cd" or "pushd" or "popd")
        {
            var targets = forms.ConvertAll(form => form.Skip(1).LastOrDefault(word => !TransferSyntax.IsOption(word), new("~")));
            var isBack = targets.Exists(target => target is { Dynamic: false, Text: "-" } || target.Dependencies?.Trim() == "OLDPWD");
            _directories.Change(command.Words[0].Text, isBack ? null : [.. targets.SelectMany(Resolve).Distinct(StringComparer.Ordinal)]);
            HasChangedDirectory = true;
        }
        else if (command.Words[0].Text is "." or "source")
        {
            forms.ForEach(form => Source(script, form));
        }
        else if (CommandAnalyzer.IsShell(command.Words[0].Text) && command.Document is { Body: [var code] })
        {
            forms.ForEach(Visit);
            RunNested(() => WalkScript(ToCode(code)));
        }
        else
        {
            forms.ForEach(Visit);
        }
    }

    private static List<List<ShellWord>> ListForms(Script script, IReadOnlyList<ShellWord> words, ShellSite site)
    {
        try
        {
            var forms = words.Any(word => word.Dynamic) ? script.Resolver.ListAllForms(words, site) : [];
            forms.RemoveAll(form => form.Exists(word => word.Text.Contains(ImpossibleMark, StringComparison.Ordinal)));
            return forms.Count > 0 ? forms : [[.. words]];
        }
        catch (TooManyShellValuesException)
        {
            return [[.. words]];
        }
    }

    private void Descend(Action walk)
    {
        IsIncomplete |= _depth == MaxDepth || ++_calls > MaxCalls;
        if (IsIncomplete)
            return;
        _depth++;
        walk();
        _depth--;
    }

    /// <summary>Visits what another process runs. Its directory and variables end with it.</summary>
    private void RunNested(Action walk, bool isDeferred = false)
    {
        var saved = (_directories, _environment, _isDeferred, ScriptName);
        _directories = new(_directories.Current);
        _isDeferred |= isDeferred;
        Descend(walk);
        (_directories, _environment, _isDeferred, ScriptName) = saved;
    }

    private List<string> FindScripts(ShellWord word)
    {
        var paths = Resolve(word).ToList();
        var name = word.Dynamic ? Path.GetFileName(word.Text).Split('*')[^1] : "/" + Path.GetFileName(word.Text);
        var isKnown = !word.Dynamic && !paths.Exists(WorkerPath.IsComputed);
        return
        [
            .. (folder?.Scripts.Keys ?? []).Except(_runningScripts, StringComparer.Ordinal).Where(script => isKnown
                ? paths.Contains($"{StepFolder.CopyPath}/{script}", StringComparer.Ordinal)
                : ("/" + script).EndsWith(name, StringComparison.Ordinal)),
        ];
    }

    private sealed class Script(ParsedScript parsed, ShellEnvironment inherited)
    {
        /// <summary>The commands of each function. Those outside any have an empty name.</summary>
        public ILookup<string, ScriptCommand> Bodies { get; } = parsed.Commands.Where(command => command.Site is not null)
            .ToLookup(command => command.Site!.Block.Function ?? "", StringComparer.Ordinal);

        public HashSet<string> DirectoryVariables { get; } =
            parsed.Flow.Definitions.Where(definition => definition.Words.Any(ReportsDirectory)).Select(definition => definition.Name)
                .ToHashSet(StringComparer.Ordinal);

        public HashSet<string> Called { get; } = new(StringComparer.Ordinal);

        public HashSet<string> Running { get; } = new(StringComparer.Ordinal);

        /// <summary>The variables that the script does not set itself. A sourced file adds to them.</summary>
        public ShellEnvironment Inherited { get; set; } = inherited;

        public ShellValueResolver Resolver { get; set; } = null!;
    }
}

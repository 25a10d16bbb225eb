using System.Text.RegularExpressions;
using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Hosts.Terminals;

/// <summary>
/// The shell state that one command may change and may read, according to its text. The analysis errs toward listing too much, because the
/// real changes are captured when the command runs.
/// </summary>
internal sealed partial class ShellBlock
{
    private readonly Dictionary<string, string?> _assigned = new(StringComparer.Ordinal);
    private readonly Dictionary<string, string> _settings = new(StringComparer.Ordinal);
    private readonly HashSet<string> _mentions = new(StringComparer.Ordinal);
    private ILookup<string, ShellWord> _values = Array.Empty<ShellWord>().ToLookup(_ => "", StringComparer.Ordinal);
    private bool _readsAll;
    private bool _exportsAll;

    /// <summary>The names that the command may change, each with its value if that is a constant.</summary>
    public IReadOnlyDictionary<string, string?> Assigned => _assigned;

    /// <summary>The assigned names that the command may export.</summary>
    public HashSet<string> Exported { get; } = new(StringComparer.Ordinal);

    /// <summary>The names that the command expands, as in <c>$NAME</c>.</summary>
    public HashSet<string> Expanded { get; } = new(StringComparer.Ordinal);

    /// <summary>The functions and aliases that the command defines.</summary>
    public HashSet<string> Definitions { get; } = new(StringComparer.Ordinal);

    /// <summary>The names of the programs and functions that the command calls.</summary>
    public HashSet<string> Calls { get; } = new(StringComparer.Ordinal);

    /// <summary>Whether the command may set variables that its text does not name.</summary>
    public bool AssignsUnknownNames { get; private set; }

    /// <summary>Whether the command runs shell code that cannot be analyzed, such as a sourced file.</summary>
    public bool RunsHiddenCode { get; private set; }

    /// <summary>Whether the command first changes to an absolute directory, and stops if that fails.</summary>
    public bool StartsWithAbsoluteDirectory { get; private set; }

    /// <summary>The script's interpreter, if its state cannot be saved and restored. Otherwise null.</summary>
    public string? UnsupportedInterpreter { get; private set; }

    /// <summary>A shell option or limit that the command leaves changed, as written, or null.</summary>
    public string? LastingSetting => _settings.Values.Order(StringComparer.Ordinal).FirstOrDefault();

    /// <summary>Whether the command may leave anything behind in a terminal.</summary>
    public bool ChangesShell => _assigned.Count + Definitions.Count + _settings.Count > 0 || AssignsUnknownNames;

    /// <summary>Returns whether the command may read the variable by name. Arithmetic and <c>export</c> do so without a <c>$</c>.</summary>
    public bool MayRead(string name) => _readsAll || AssignsUnknownNames || NamesVariable(name);

    /// <summary>Returns whether the command's text contains the name.</summary>
    public bool NamesVariable(string name) => _mentions.Contains(name);

    public static ShellBlock Analyze(StepCommand command)
    {
        var block = new ShellBlock();
        if (!command.Shell)
        {
            block.Calls.Add(command.Argv[0]);
            return block;
        }

        var script = command.Argv[0];
        var interpreter = ShebangInterpreter.FromScript(script);
        if (interpreter is { Program: not ("sh" or "dash" or "ash" or "bash") })
            block.UnsupportedInterpreter = interpreter.Program;
        if (interpreter is not { IsShell: false })
            block.ReadScript(script, ShellScriptParser.Parse(script, ShellScriptParser.SupportsBashSyntax(interpreter?.Program)));
        return block;
    }

    private void ReadScript(string script, ParsedScript parsed)
    {
        _values = parsed.AssignedValues.ToLookup(a => a.Name, a => a.Value, StringComparer.Ordinal);
        _mentions.UnionWith(IdentifierRegex().Matches(script).Select(m => m.Value));
        Expanded.UnionWith(ExpansionRegex.Matches(script).Select(m => m.Groups["name"].Value).Where(name => name.Length > 0));
        _readsAll = script.Contains("${!", StringComparison.Ordinal);
        if (script.Contains("~-", StringComparison.Ordinal))
            _mentions.Add(ShellVariableRules.PreviousDirectory);
        StartsWithAbsoluteDirectory = LeadingDirectoryRegex.IsMatch(script);
        AssignsUnknownNames = RunsHiddenCode = parsed.Error is not null;
        Definitions.UnionWith(parsed.Functions);
        foreach (var command in parsed.Commands)
            ReadCommand(command);
        foreach (Match match in ImplicitAssignmentRegex.Matches(script))
            Assign(match.Groups["name"].Value, null);
        foreach (Match expression in ArithmeticRegex().Matches(script))
            AssignArithmeticTargets(expression.Value);
        if (_exportsAll)
            Exported.UnionWith(_assigned.Keys.Except([ShellVariableRules.PreviousDirectory], StringComparer.Ordinal));
    }

    private void ReadCommand(ScriptCommand command)
    {
        var words = command.Words.SkipWhile(w => w.Text is "command" or "builtin").ToList();
        var program = words.Count == 0 || words[0].Dynamic ? "" : words[0].Text;
        // An assignment before a command lasts only for that command, except for the special builtins of a POSIX shell.
        foreach (var name in words.Count == 0 || program is ":" or "export" or "readonly" ? command.Assignments : [])
            Assign(name, _values[name].Take(2).ToList() is [var only] ? GetConstant(name, only) : null);
        if (words.Count == 0)
            return;
        Calls.Add(program);
        var options = words.Skip(1).Where(IsOption).Select(w => w.Text).ToList();
        var operands = words.Skip(1).Where(w => !IsOption(w)).ToList();
        switch (program)
        {
            case "." or "source" or "eval":
                AssignsUnknownNames = RunsHiddenCode = true;
                break;
            case "cd" or "pushd" or "popd":
                Assign(ShellVariable.Directory, operands is [{ Dynamic: false, Text: ['/', ..] } target] ? target.Text : null);
                Assign(ShellVariableRules.PreviousDirectory, null);
                _mentions.UnionWith(operands is [{ Text: "-" }] ? [ShellVariableRules.PreviousDirectory] : []);
                break;
            case "umask" when operands.Count > 0:
                Assign(ShellVariable.Umask, "0022");
                break;
            case "export" or "readonly" or "declare" or "typeset" or "unset":
                ReadDeclaration(program, options, operands);
                break;
            case "set" or "shopt" or "ulimit" or "alias":
                ReadSetting(program, options, operands, words);
                break;
            default:
                ReadAssigningBuiltin(program, options, operands);
                break;
        }
    }

    private void ReadDeclaration(string program, List<string> options, List<ShellWord> operands)
    {
        var isExport = program == "export" || options.Exists(o => o.Contains('x', StringComparison.Ordinal));
        foreach (var operand in operands)
        {
            var name = operand.Text.Split('=', '[', '+')[0];
            // The text of a dynamic word has only its literal parts, so a name counts only if the script spells it out.
            if (operand.Dynamic && (name.Length == operand.Text.Length || !_mentions.Contains(name)))
            {
                AssignsUnknownNames = true;
                continue;
            }

            Assign(name, GetConstant(name, operand));
            if (isExport)
                Exported.Add(name);
        }
    }

    private void ReadAssigningBuiltin(string program, List<string> options, List<ShellWord> operands)
    {
        IEnumerable<string> names = program switch
        {
            "read" => operands.Select(o => o.Text).Append("REPLY"),
            "mapfile" or "readarray" => operands.Select(o => o.Text).Append("MAPFILE"),
            "getopts" => operands.Skip(1).Take(1).Select(o => o.Text).Append("OPTARG"),
            "printf" when options is ["-v", ..] => operands.Take(1).Select(o => o.Text),
            _ => [],
        };
        foreach (var name in names)
            Assign(name.Split('[')[0], null);
        foreach (var expression in program == "let" ? operands : [])
            AssignArithmeticTargets(expression.Text);
    }

    /// <summary>Tracks the settings that change the meaning of later commands. Options for errors and tracing apply to one step only.</summary>
    private void ReadSetting(string program, List<string> options, List<ShellWord> operands, List<ShellWord> words)
    {
        if (program == "alias")
            Definitions.UnionWith(operands.Select(o => o.Text.Split('=')[0]));
        if (program == "ulimit" && operands.Count > 0)
            _settings[program] = program;
        foreach (var name in program == "shopt" && options.Count > 0 ? operands : [])
            TrackSetting($"shopt -s {name.Text}", options.Contains("-s"));
        if (program != "set")
            return;
        foreach (var (index, word) in words.Index().TakeWhile(w => w.Item.Text != "--").Where(w => IsOption(w.Item)))
        {
            var longName = word.Text.EndsWith('o') ? words.ElementAtOrDefault(index + 1).Text : null;
            var letters = word.Text + longName switch { "allexport" => "a", "noglob" => "f", "noclobber" => "C", _ => "" };
            foreach (var letter in letters.Where(c => c is 'a' or 'f' or 'C' or 'k'))
                TrackSetting($"set -{letter}", word.Text[0] == '-');
            _exportsAll |= letters.Contains('a', StringComparison.Ordinal);
        }
    }

    private void TrackSetting(string setting, bool isOn)
    {
        if (isOn)
            _settings[setting] = setting;
        else
            _settings.Remove(setting);
    }

    private void AssignArithmeticTargets(string expression)
    {
        foreach (Match match in ArithmeticTargetRegex.Matches(expression))
            Assign(match.Groups["name"].Value, null);
    }

    private void Assign(string name, string? constant)
    {
        if (ShellVariableRules.CanCarry(name))
            _assigned[name] = _assigned.TryGetValue(name, out var earlier) && earlier != constant ? null : constant;
    }

    private static bool IsOption(ShellWord word) => word is { Dynamic: false, Text: ['-' or '+', _, ..] };

    private static string? GetConstant(string name, ShellWord assignment) =>
        !assignment.Dynamic && assignment.Text.StartsWith(name + "=", StringComparison.Ordinal) ? assignment.Text[(name.Length + 1)..] : null;

    [GeneratedRegex("[A-Za-z_][A-Za-z0-9_]*", RegexOptions.None, Timeout.Infinite)]
    private static partial Regex IdentifierRegex();

    // Skips single-quoted text, unless the quote is inside double quotes.
    private static BoundedRegex ExpansionRegex => field ??= new(
        """(?<!"[^"\n]{0,200})'[^']*'|(?<!\\)\$\{?#?(?<name>[A-Za-z_][A-Za-z0-9_]*)""", RegexOptions.ExplicitCapture);

    // Matches loop variables and `${NAME:=default}`.
    private static BoundedRegex ImplicitAssignmentRegex => field ??= new(
        @"\b(for|select)\s+(?<name>\w+)\s+in\b|\$\{(?<name>\w+):?=", RegexOptions.ExplicitCapture);

    [GeneratedRegex(@"\(\(.*", RegexOptions.None, Timeout.Infinite)]
    private static partial Regex ArithmeticRegex();

    private static BoundedRegex ArithmeticTargetRegex => field ??= new(
        @"\b(?<name>\w+)(\[[^\]]{0,64}\])?\s*(([-+*/%&|^]|<<|>>)?=(?!=)|\+\+|--)|(\+\+|--)(?<name>\w+)", RegexOptions.ExplicitCapture);

    private static BoundedRegex LeadingDirectoryRegex => field ??= new(
        @"\A(#!.*\n)?set -eu( #.*)?\n(#.*\n)*cd +/[\w./-]* *(\n|\z)", RegexOptions.ExplicitCapture);
}

using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.CommandAnalysis.Reading;
using Cavra.Actors.CommandAnalysis.Values;
using Cavra.Actors.Runbooks.Model;

namespace Cavra.Actors.Runbooks.Clouds.Transfers;

/// <summary>Visits one call of a program, and the commands that it starts.</summary>
internal sealed partial class ScriptWalker
{
    private static readonly ShellWord UnknownWords = new("", Dynamic: true, Splits: true);

    /// <summary>Returns the code in a word, with a variable in the place of each computed part.</summary>
    private static string ToCode(ShellWord word)
    {
        if (word.Source is not { Expansions: [_, ..] expansions })
            return word is { Dynamic: true, IsPattern: false, KnownStart: { } start } ? word.Text.Insert(start.Length, "${_}") : word.Text;
        return expansions.Reverse().Aggregate(word.Text, (code, expansion) => code.Insert(expansion.Offset, $"${{{expansion.Name ?? "_"}}}"));
    }

    private void Visit(List<ShellWord> words)
    {
        if (words.Count == 0)
            return;
        var program = NestedCommandFinder.GetProgramName(words[0].Text);
        var arguments = words[1..];
        if (TryVisitNested(program, arguments))
            return;
        if ((words[0].Dynamic || words[0].Text.Contains('/', StringComparison.Ordinal)) && RunScripts(words[0], arguments))
            return;
        if (arguments is [{ Text: "alias" }, { Text: "set" }, var alias, ..])
            Aliases.Add(alias.Text);

        var isRead = ReadOnlyCommandCatalog.AppearsReadOnly(program, arguments, out _);
        if (!isRead && Transfer.Parse(words) is { } transfer)
        {
            visitTransfer(this, transfer);
        }
        else if (Effects.Record(program, arguments, _isDeferred) && !programs.Contains(program) && !TransferSyntax.For(program).IsKnown)
        {
            // It may be a wrapper.
            foreach (var (index, word) in arguments.Index().Where(entry => !entry.Item.Dynamic))
            {
                if (CommandAnalyzer.IsShell(word.Text) ? VisitShell(arguments[(index + 1)..]) : RunScripts(word, arguments[(index + 1)..]))
                    break;
            }

            Effects.RecordBuild(arguments);
        }
    }

    private bool TryVisitNested(string program, List<ShellWord> arguments)
    {
        if (CommandAnalyzer.IsShell(program))
            return VisitShell(arguments);
        if (program == "eval")
            Descend(() => WalkScript(string.Join(' ', arguments.Select(ToCode))));
        else if (program == "trap" && arguments.Count > 1)
            RunNested(() => WalkScript(ToCode(arguments[0])), isDeferred: true);
        else if (program == "find")
            NestedCommandFinder.ParseFindExecCommands(arguments).ToList().ForEach(words => RunNested(() => Visit([.. words])));
        else if (program == "xargs" && XargsInvocation.Parse(arguments) is { } xargs)
            RunNested(() => Visit([.. xargs.ListCommands(itemStart: null).Last()]));
        else if (WrapperCommandSyntax.FindByProgram(program) is { } wrapper)
            RunNested(() => VisitWrapped(program, wrapper, arguments));
        else
            return false;
        return true;
    }

    private void VisitWrapped(string program, WrapperCommandSyntax wrapper, List<ShellWord> arguments)
    {
        var inner = wrapper.FindInnerCommandIndex(arguments, out _);
        if (inner < 0)
            return;
        if (ScriptDirectories.FindOption(program, arguments[..inner]) is { } directory)
            _directories.Change("cd", [.. Resolve(directory)]);
        foreach (var parts in arguments[..inner].Select(word => word.Text.Split('=', 2)).Where(parts => parts.Length == 2))
            SetVariable(parts[0], parts[1..]);
        Visit(wrapper.AppendsDynamicArguments ? [.. arguments[inner..], UnknownWords] : arguments[inner..]);
    }

    private bool VisitShell(List<ShellWord> arguments)
    {
        var index = 0;
        var hasCode = false;
        for (; index < arguments.Count && arguments[index] is { Dynamic: false, Text: ['-' or '+', ..] option }; index++)
        {
            hasCode |= option is not ['-', '-', ..] && option.Contains('c', StringComparison.Ordinal);
            index += option is not ['-', '-', ..] && option[^1] is 'o' or 'O' ? 1 : 0;
        }

        if (index >= arguments.Count)
            return false;
        if (!hasCode)
            return RunScripts(arguments[index], arguments[(index + 1)..]);
        RunNested(() =>
        {
            SetVariable(ShellDefinition.Positional, [.. arguments.Skip(index + 2).Select(ShellValueResolver.ToValue)]);
            WalkScript(ToCode(arguments[index]));
        });
        return true;
    }

    /// <summary>Returns whether the word names a shell script of the folder.</summary>
    private bool RunScripts(ShellWord file, List<ShellWord> arguments)
    {
        var paths = FindScripts(file);
        foreach (var path in paths)
        {
            RunNested(() =>
            {
                SetVariable(ShellDefinition.Positional, [.. arguments.Select(ShellValueResolver.ToValue)]);
                WalkFile(path);
            });
        }

        return paths.Count > 0;
    }

    private void Source(Script script, List<ShellWord> words)
    {
        var caller = ScriptName;
        foreach (var path in words.Skip(1).Take(1).SelectMany(FindScripts))
        {
            // The file's variables can refer to the caller's, so a name that is being looked up has its earlier value.
            var before = script.Inherited;
            Descend(() =>
            {
                var result = WalkFile(path);
                var asked = new HashSet<string>(StringComparer.Ordinal);
                script.Inherited = name =>
                {
                    if (name == ShellIdioms.ScriptVariable || !asked.Add(name))
                        return before(name);
                    var values = result(name);
                    asked.Remove(name);
                    return values;
                };
            });
        }

        ScriptName = caller;
    }

    private ShellEnvironment WalkFile(string path)
    {
        ScriptName = path;
        SetVariable(ShellIdioms.ScriptVariable, [Path.GetDirectoryName($"{StepFolder.CopyPath}/{path}")!]);
        _runningScripts.Add(path);
        var variables = WalkScript(folder!.Scripts[path]);
        _runningScripts.Remove(path);
        return variables;
    }
}

using System.Text.RegularExpressions;
using Cavra.Actors.Hosts.Terminals;
using Cavra.Actors.Investigations;

namespace Cavra.Actors.Runbooks.Notebooks;

/// <summary>
/// Copies the functions and aliases of earlier blocks into the blocks that call them. Shell state carries only data, so this is how a
/// definition reaches a later block while remaining visible to policy and approvers.
/// </summary>
internal sealed class ShellDefinitionCollector
{
    private readonly Dictionary<string, (string Text, int Block)> _definitions = new(StringComparer.Ordinal);

    /// <summary>Analyzes a command that may still contain placeholders.</summary>
    public static ShellBlock Analyze(string command)
    {
        var script = NotebookPlaceholders.Replace(command, _ => "value");
        return ShellBlock.Analyze(new() { Argv = [script.StartsWith("#!", StringComparison.Ordinal) ? script : "#!/bin/bash\n" + script], Shell = true });
    }

    /// <summary>Returns the block with the definitions that it needs, and records its own. Call it for each block in order.</summary>
    public CommandBlock AddDefinitions(CommandBlock block)
    {
        if (block.Template.StartsWith("#!", StringComparison.Ordinal))
            return block;
        var needed = new List<string>();
        if (_definitions.Count > 0)
            CollectCalls(block.Template, needed);
        var copied = needed.Select(name => _definitions[name]).OrderBy(d => d.Block).ToList();
        foreach (var statement in BlockCommandExtractor.SplitStatements(block.Template.Split('\n')))
        {
            if (DefinitionRegex.Match(statement) is { Success: true } match)
                _definitions[match.Groups["name"].Value] = (statement.Trim(), block.Number);
        }

        if (copied.Count == 0)
            return block;
        // Bash expands aliases in a script only if this option is set.
        var option = block.Shell == "bash" && copied.Exists(d => d.Text.StartsWith("alias ", StringComparison.Ordinal)) ? "shopt -s expand_aliases\n" : "";
        var command = option + string.Concat(copied.Select(d => d.Text + "\n")) + block.Template;
        return block with
        {
            Template = command,
            Command = command,
            Notes = block.Notes.Add($"The command starts with the definition of {string.Join(" and ", needed)}, copied from earlier in the document."),
        };
    }

    private void CollectCalls(string script, List<string> needed)
    {
        const int maxDefinitions = 20;
        var analysis = Analyze(script);
        foreach (var name in analysis.Calls.Except(analysis.Definitions, StringComparer.Ordinal).Where(_definitions.ContainsKey))
        {
            if (needed.Contains(name) || needed.Count >= maxDefinitions)
                continue;
            needed.Add(name);
            CollectCalls(_definitions[name].Text, needed);
        }
    }

    // Matches a statement that only defines a function or an alias.
    private static BoundedRegex DefinitionRegex => field ??= new(
        @"\A\s*((function\s+(?<name>[\w-]+)(\s*\(\))?|(?<name>[\w-]+)\s*\(\))\s*\{.*\}|alias (?<name>[\w-]+)=('[^']*'|""[^""]*""|[\w./-]+))\s*\z",
        RegexOptions.ExplicitCapture | RegexOptions.Singleline);
}

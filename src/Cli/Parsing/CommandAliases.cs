using System.CommandLine;
using Cavra.Actors.Cli.Connection;

namespace Cavra.Actors.Cli.Parsing;

/// <summary>Adds the names that users know from gh and kubectl to every command and option. A name that is already taken is skipped.</summary>
internal static class CommandAliases
{
    private const string ReplaceOption = "--replace";

    /// <summary>The alias of <c>add</c> that implies <c>--replace</c>.</summary>
    private const string ReplaceAlias = "update";

    internal static void AddAll(Command parent, string parentPath = "")
    {
        foreach (var command in parent.Subcommands)
        {
            var path = parentPath + command.Name;
            foreach (var alias in GetCommandAliases(path, command).Where(a => !parent.Subcommands.Any(c => c.Name == a || c.Aliases.Contains(a))))
                command.Aliases.Add(alias);
            foreach (var option in command.Options)
            {
                foreach (var alias in GetOptionAliases(path, option.Name).Where(a => !command.Options.Any(o => o.Name == a || o.Aliases.Contains(a))))
                    option.Aliases.Add(alias);
            }
            // As in `kubectl apply -f FILE`. The flag takes no value, so the file remains an argument.
            if (path is "runbook apply" or "runbook validate" or "runbook check")
                command.Add(new Option<bool>("-f") { Arity = ArgumentArity.Zero, Hidden = true, Description = "Ignored" });
            ConsoleLinks.AddOption(command, path);
            AddAll(command, path + " ");
        }
    }

    /// <summary>
    /// Rewrites <c>help COMMAND</c> as <c>COMMAND --help</c>, <c>do COMMAND</c> as <c>do -- COMMAND</c>, and <c>NOUN update</c> and
    /// <c>NOUN edit --replace</c> as <c>NOUN add --replace</c>.
    /// </summary>
    internal static IReadOnlyList<string> ExpandArguments(Command root, IReadOnlyList<string> args) => args switch
    {
        [] => ["--help"],
        ["help", ..] => InsertHelpOption([.. args.SkipWhile(word => word == "help")]),
        ["do" or "exec", ..] => DoArgumentSplitter.InsertSeparator(root.Subcommands.First(c => c.Name == "do"), args),
        [var noun, ReplaceAlias, ..] when !args.Contains(ReplaceOption) && CanReplace(root, noun) => [.. args, ReplaceOption],
        [var noun, "edit", ..] when args.Contains(ReplaceOption) && CanReplace(root, noun) => [noun, ReplaceAlias, .. args.Skip(2)],
        _ => args,
    };

    // At the end, it could become an option's value or follow `--`, and the command would run.
    private static string[] InsertHelpOption(string[] words)
    {
        var position = words.TakeWhile(word => !word.StartsWith('-')).Count();
        return [.. words[..position], "--help", .. words[position..]];
    }

    private static bool CanReplace(Command root, string noun) => root.Subcommands
        .Where(c => c.Name == noun || c.Aliases.Contains(noun)).SelectMany(c => c.Subcommands).Any(c => c.Aliases.Contains(ReplaceAlias));

    private static string[] GetCommandAliases(string path, Command command) => (path, command.Name) switch
    {
        ("db", _) => ["database"],
        ("do", _) => ["exec"],
        ("source", _) => ["repo"],
        ("hook", _) => ["webhook"],
        ("account", _) => ["service-account"],
        ("verify", _) => ["selftest"],
        ("source look", _) => ["sync"],
        ("policy try", _) => ["simulate"],
        ("policy check", _) => ["validate"],
        ("evidence get", _) => ["download"],
        ("evidence archive", _) => ["export"],
        ("retention lift", _) => ["release"],
        ("runbook retire", _) => ["archive"],
        (_, "list") => ["ls"],
        (_, "show") => ["view", "get", "describe"],
        (_, "add") => command.Options.Any(o => o.Name == ReplaceOption) ? ["create", ReplaceAlias] : ["create"],
        (_, "put") => ["set", "add", "create"],
        (_, "remove") => ["rm", "delete"],
        (_, "delete") => ["rm", "remove"],
        _ => [],
    };

    private static string[] GetOptionAliases(string path, string name) => name switch
    {
        "--api" => ["--server"],
        "--environment" => ["--env"],
        "--scope" => ["--env", "--environment"],
        "--state" => ["--status"],
        "--requested-by" when path == "run list" => ["--user"],
        "--notes" => ["--comment"],
        "--mode" => ["--approval-mode"],
        "--zone" => ["--timezone"],
        "--quiet" => ["--blackout"],
        "--only-reads" => ["--read-only"],
        "--output" when path is "evidence get" or "evidence archive" or "evidence log" => ["--file"],
        _ => [],
    };
}

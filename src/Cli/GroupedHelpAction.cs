using System.CommandLine;
using System.CommandLine.Help;
using System.CommandLine.Invocation;

namespace Cavra.Actors.Cli;

/// <summary>Prints <c>cavra --help</c> with the commands in groups, and the standard help for every other command.</summary>
internal sealed class GroupedHelpAction : SynchronousCommandLineAction
{
    internal static readonly (string Heading, string[] Commands)[] Groups =
    [
        ("Core commands", ["run", "runbook", "approvals", "approve", "reject", "investigate", "do"]),
        ("Login commands", ["login", "logout", "whoami", "context"]),
        ("Automation commands", ["schedule", "hook", "source", "notification", "mcp"]),
        ("Administration commands", ["host", "kube", "credential", "worker", "account", "policy", "on-call", "break-glass"]),
        ("Audit commands", ["evidence", "retention", "assurance", "verify", "gameday"]),
        ("Local instance commands", ["up", "down", "reset", "cluster", "demo", "dev"]),
        ("Additional commands", ["approval", "investigation", "console", "completion", "version", "saas"]),
    ];

    internal static readonly string[] Examples =
    [
        "cavra login cavra.example.com",
        "cavra runbook list",
        "cavra run start rb-host-health --ticket HOST-1 --watch",
        "cavra approve 42 --step 2",
        "cavra evidence get 42 -o evidence-42.zip",
    ];

    /// <summary>Help must work even when required arguments are missing.</summary>
    public override bool ClearsParseErrors => true;

    /// <summary>Returns the first line of a description. The remaining lines appear only in the command's own help.</summary>
    internal static string GetSummary(Symbol symbol) => (symbol.Description ?? "").Split('\n')[0];

    public override int Invoke(ParseResult parseResult)
    {
        var command = parseResult.CommandResult.Command;
        if (command == parseResult.RootCommandResult.Command)
        {
            WriteRootHelp(command, parseResult.InvocationConfiguration.Output);
            return ExitCodes.Ok;
        }

        // The standard help has no layout hook and would list each subcommand with its full description, so shorten the descriptions first.
        foreach (var subcommand in command.Subcommands) subcommand.Description = GetSummary(subcommand);
        return new HelpAction().Invoke(parseResult);
    }

    private static void WriteRootHelp(Command root, TextWriter output)
    {
        output.WriteLine(root.Description);
        WriteSection("Usage", ["cavra <command> [<subcommand>] [options]"]);
        foreach (var (heading, names) in Groups)
            WriteSection(heading, names.Select(name => FormatRow(name, GetSummary(root.Subcommands.Single(c => c.Name == name)))));
        WriteSection("Options", [FormatRow("-h, --help", "Show help for a command"), FormatRow("--version", "Show the Cavra version")]);
        WriteSection("Examples", Examples.Select(example => "$ " + example));
        WriteSection("Learn more", ["Use `cavra help <command>` for details, or read docs/reference/cli.md."]);

        static string FormatRow(string name, string summary) => $"{name,-15}{summary}";

        void WriteSection(string heading, IEnumerable<string> lines)
        {
            output.WriteLine();
            output.WriteLine(heading.ToUpperInvariant());
            foreach (var line in lines) output.WriteLine("  " + line);
        }
    }
}

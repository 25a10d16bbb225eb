using System.CommandLine;
using Cavra.Actors.Cli.Parsing;
using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Connection;

/// <summary>Implements <c>--web</c>, which opens the console page that corresponds to a command.</summary>
internal static class ConsoleLinks
{
    internal const string OptionName = "--web";

    /// <summary>The console page of each command. A path that ends with a slash is followed by the command's first argument.</summary>
    private static readonly Dictionary<string, string> PathsByCommand = new(StringComparer.Ordinal)
    {
        ["run list"] = "/executions",
        ["run show"] = "/executions/",
        ["run watch"] = "/executions/",
        ["run logs"] = "/executions/",
        ["approvals"] = "/approvals",
        ["approval list"] = "/approvals",
        ["investigation list"] = "/investigations",
        ["runbook list"] = "/runbooks",
        ["runbook show"] = "/runbooks/",
        ["host list"] = "/hosts",
        ["host show"] = "/hosts/",
        ["worker list"] = "/workers",
        ["credential list"] = "/credentials",
        ["schedule list"] = "/schedules",
        ["hook list"] = "/hooks",
        ["source list"] = "/sources",
        ["account list"] = "/accounts",
        ["policy show"] = "/policy",
    };

    /// <summary>Adds the option if the command has a console page.</summary>
    /// <param name="path">The command's names, such as <c>run show</c>.</param>
    internal static void AddOption(Command command, string path)
    {
        if (PathsByCommand.ContainsKey(path)) command.Add(new Option<bool>(OptionName) { Description = "Open in the web console instead of printing to the terminal" });
    }

    /// <summary>Opens the command's page and returns true if <c>--web</c> was specified.</summary>
    internal static bool TryOpenRequestedPage(ApiCommandContext call)
    {
        if (!PathsByCommand.TryGetValue(CommandPaths.GetPath(call.Parsed.CommandResult), out var path) || !call.Parsed.GetValue<bool>(OptionName))
            return false;
        if (path.EndsWith('/'))
        {
            var argument = call.Parsed.CommandResult.Command.Arguments[0];
            path += call.FindRunId(argument)?.ToString(CultureInfo.InvariantCulture)
                ?? Uri.EscapeDataString(call.Parsed.GetResult(argument)!.Tokens[0].Value);
        }
        Open(call.Context, call.Api.Target.GetConsoleUrl(path));
        return true;
    }

    /// <summary>Opens a URL in the browser. Without a browser, prints it to standard output.</summary>
    internal static void Open(CliContext context, string url)
    {
        if (context.OpenBrowser(url)) context.Error.WriteLine($"Opening {TerminalTextEscaper.EscapeLine(url)} in your browser.");
        else context.Out.WriteLine(TerminalTextEscaper.EscapeLine(url));
    }

    internal static string GetRunUrl(ApiCommandContext call, long id) => call.Api.Target.GetConsoleUrl("/executions/" + id.ToText());
}

using System.CommandLine;
using System.CommandLine.Parsing;

namespace Cavra.Actors.Cli.Terminal;

/// <summary>The options that select a command's output format: <c>--output</c>, <c>--json</c> and <c>--jq</c>.</summary>
internal sealed class OutputOptions
{
    /// <summary>A command with this option also accepts <c>-o csv</c>.</summary>
    internal const string CsvOption = "--csv";

    private readonly Option<string> _format = new("--output", "-o")
    {
        Description = "Output format: table, wide (all columns, with exact times), json or yaml",
        DefaultValueFactory = _ => "table",
        HelpName = "FORMAT",
    };
    private readonly Option<bool> _json = new("--json") { Description = "Print JSON (same as -o json)" };
    private readonly Option<string?> _filter = new("--jq") { Description = "Filter the JSON output with a jq expression (requires jq)", HelpName = "EXPR" };

    internal void AddToCommand(Command command)
    {
        string[] formats = ["table", "wide", "json", "yaml"];
        _format.AcceptOnlyFromAmong(command.Options.Any(option => option.Name == CsvOption) ? [.. formats, "csv"] : formats);
        command.Add(_format);
        command.Add(_json);
        command.Add(_filter);
    }

    internal CliOutputPrinter CreatePrinter(CliContext context, ParseResult parsed)
    {
        var (format, filter) = (parsed.GetValue(_format), parsed.GetValue(_filter));
        if (parsed.CommandResult.Children.Any(child => child is OptionResult { Option.Name: CsvOption, Implicit: false }))
            format = "csv";
        var requiresJson = parsed.GetValue(_json) || filter is not null;
        if (requiresJson && format is "wide" or "yaml" or "csv")
            throw new CliFailureException($"{(filter is null ? "--json" : "--jq")} cannot be combined with -o {format}.", ExitCodes.Usage);
        // Check the expression first, so that a mistake in it does not hide the result of a change.
        if (filter is not null) JqFilter.Validate(filter);
        return new CliOutputPrinter(context, requiresJson || format is "json" or "yaml")
        {
            IsWide = format == "wide",
            IsYaml = format == "yaml",
            IsCsv = format == "csv",
            Filter = filter,
        };
    }
}

using Cavra.Actors.Runbooks.Inputs;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.StepConnectors.Sql;

/// <summary>Runs SQL statements with bound parameters on PostgreSQL, MySQL or MariaDB.</summary>
public sealed class SqlConnector : RemoteClientConnector
{
    /// <inheritdoc/>
    public override string Name => "sql";

    /// <inheritdoc/>
    internal override bool HasSqlArguments => true;

    /// <inheritdoc/>
    internal override StepCommand RestrictToReadOnly(StepCommand command) => command with { Argv = [SqlStepRequest.ReadOnlyMarker, .. command.Argv] };

    /// <inheritdoc/>
    internal override string DescribeFinishedWork(string location) => $"the database{location} has finished the statement";

    /// <summary>Substitutes inputs into the command, and escapes any value that would be parsed as the statement separator.</summary>
    public override StepCommand SubstituteInputs(StepCommand command, IReadOnlyDictionary<string, string> inputs)
    {
        var filled = InputSubstitution.SubstituteInputs(command.Argv, inputs);
        var templates = ListInputExpander.ExpandArguments(command.Argv, inputs).Texts;
        return command with
        {
            Argv =
            [.. filled.Select((word, i) => InputTemplateParser.HasTemplate(templates[i]) ? SqlStepRequest.EscapeParameterValue(word) : word)]
        };
    }

    /// <inheritdoc/>
    public override string? ValidateInputValues(StepCommand template, IReadOnlyDictionary<string, string> inputs) =>
        template.Argv.FirstOrDefault(w => !w.StartsWith("--", StringComparison.Ordinal)) is { } address
            ? CommandUrlValidator.ValidateUnencodedValues(address, inputs)
            : null;

    /// <inheritdoc/>
    public override StepCommand ToPolicyCommand(StepCommand command)
    {
        if (SqlStepRequest.Parse(command.Argv, out _) is not { } call)
            return command;
        var (program, option) = call.Engine.Client;
        return new StepCommand { Argv = [program, .. call.Statements.SelectMany(s => new[] { option, s.Text })] };
    }

    /// <inheritdoc/>
    public override ImmutableArray<string> GetNetworkDestinations(StepCommand command) => SqlStepRequest.Parse(command.Argv, out _) is { } call
        ? [string.Create(CultureInfo.InvariantCulture, $"{call.DatabaseUrl.Host}:{call.Port}")]
        : [];

    /// <inheritdoc/>
    public override string? ValidateCommand(StepCommand command) => SqlStepRequest.Parse(command.Argv, out var problem) is null ? problem : null;

    /// <inheritdoc/>
    internal override IEnumerable<(string Field, string Message)> ValidateStep(RunbookStep step)
    {
        if (CommandUrlValidator.ValidateUrlHosts(step) is { } hostError)
            yield return ("command", hostError);
        if (step.Command.Shell)
            yield return ("command", "With connector: sql, the command must be a list: a database URL, a statement and its parameters.");
        else if (SqlStepRequest.Parse(step.Command.Argv, out var problem) is not { } call)
            yield return ("command", problem!);
        else if (call.Statements.FirstOrDefault(s => InputTemplateParser.HasTemplate(s.Text)) is { } templated)
            yield return (
                "command",
                $"An input inside a statement would be interpreted as SQL. Use the placeholder {call.Engine.Scripts.FormatPlaceholder(1)} and pass the input "
                    + $"as the next argument: {TruncateForDisplay(templated)}."
            );
    }

    /// <inheritdoc/>
    protected override string EncodeSecret(string[] arguments, int index, string value) => SqlStepRequest.EscapeParameterValue(value);

    private static string TruncateForDisplay(SqlStatement statement) => statement.Text.Length > 60 ? statement.Text[..60] + "..." : statement.Text;
}

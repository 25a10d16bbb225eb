using Cavra.Actors.Runbooks.Inputs;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.StepConnectors.Sql;

/// <summary>Runs SQL statements with bound parameters on PostgreSQL, MySQL or MariaDB.</summary>
public sealed class SqlConnector : ClientConnector
{
    private const string DryCapability = "sql-dry-run";

    /// <inheritdoc/>
    public override string Name => "sql";

    /// <inheritdoc/>
    public override ImmutableArray<OwnCapability> Offers => [new(Name), new(DryCapability)];

    /// <inheritdoc/>
    public override ImmutableArray<string> Capabilities(PlannedStep step) =>
        new[] { step.Command, step.Preview?.Command }.OfType<StepCommand>().Any(c => c.Argv.Contains(SqlCall.DryOption))
            ? [Name, DryCapability] : [Name];

    /// <summary>Substitutes inputs into the command, and escapes any value that would be parsed as the statement separator.</summary>
    public override StepCommand Fill(StepCommand command, IReadOnlyDictionary<string, string> inputs)
    {
        var filled = InputSubstitution.Fill(command.Argv, inputs);
        var written = ListInputs.Expand(command.Argv, inputs).Texts;
        return command with { Argv = [.. filled.Select((word, i) => InputTemplate.HasTemplate(written[i]) ? SqlCall.AsValue(word) : word)] };
    }

    /// <inheritdoc/>
    public override string? ValueProblem(StepCommand written, IReadOnlyDictionary<string, string> inputs) =>
        written.Argv.FirstOrDefault(w => !w.StartsWith("--", StringComparison.Ordinal)) is { } address ? AddressText.PartProblem(address, inputs) : null;

    /// <inheritdoc/>
    public override StepCommand Judged(StepCommand command)
    {
        if (SqlCall.Read(command.Argv, out _) is not { } call)
            return command;
        var (program, option) = call.IsPostgres ? ("psql", "-c") : ("mysql", "-e");
        return new StepCommand { Argv = [program, .. call.Statements.SelectMany(s => new[] { option, s.Text })] };
    }

    /// <inheritdoc/>
    public override ImmutableArray<string> Reaches(StepCommand command) => SqlCall.Read(command.Argv, out _) is { } call
        ? [string.Create(CultureInfo.InvariantCulture, $"{call.Address.Host}:{call.Port}")]
        : [];

    /// <inheritdoc/>
    public override string? CommandProblem(StepCommand command) => SqlCall.Read(command.Argv, out var problem) is null ? problem : null;

    /// <inheritdoc/>
    internal override IEnumerable<(string Field, string Message)> Problems(RunbookStep step)
    {
        if (AddressText.HostProblem(step) is { } host)
            yield return ("command", host);
        if (step.Command.Shell)
            yield return ("command", "With connector: sql, the command must be a list: a database URL, a statement and its parameters.");
        else if (SqlCall.Read(step.Command.Argv, out var problem) is not { } call)
            yield return ("command", problem!);
        else if (call.Statements.FirstOrDefault(s => InputTemplate.HasTemplate(s.Text)) is { } mixed)
            yield return (
                "command",
                $"An input inside a statement would be interpreted as SQL. Use the placeholder {(call.IsPostgres ? "$1" : "?")} and pass the input "
                    + $"as the next argument: {Shown(mixed)}."
            );
    }

    private static string Shown(SqlStatement statement) => statement.Text.Length > 60 ? statement.Text[..60] + "..." : statement.Text;
}

using Cavra.Actors.Runbooks.StepConnectors.Sql;

namespace Cavra.Actors.Runbooks.Databases.Engines.Postgres;

public static class PostgresParameterCasts
{
    /// <summary>Casts each typed parameter to the type that PostgreSQL would give its value as a literal.</summary>
    public static SqlStatement Add(SqlStatement statement)
    {
        var engine = PostgresEngine.Instance;
        var text = SqlParameterTypes.AppendToPlaceholders(statement.Text, engine, index => statement.Types.ElementAtOrDefault(index) switch
        {
            InputType.String => "",
            _ when statement.Values[index].Length == 0 => "",
            InputType.Boolean => "::boolean ",
            _ when int.TryParse(statement.Values[index], CultureInfo.InvariantCulture, out _) => "::integer ",
            _ when long.TryParse(statement.Values[index], CultureInfo.InvariantCulture, out _) => "::bigint ",
            _ => "::numeric ",
        });
        return statement with { Text = text };
    }
}

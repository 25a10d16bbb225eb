using Cavra.Actors.Runbooks.StepConnectors.Sql;

namespace Cavra.Actors.Runbooks.Databases.Engines.MySql;

public static class MySqlParameterCasts
{
    /// <summary>Casts numbers that the driver must send as text, with which the server would calculate in floating point.</summary>
    public static SqlStatement Add(SqlStatement statement, int maxLength)
    {
        if (statement.Types.IsEmpty)
            return statement;
        var text = new StringBuilder(statement.Text);
        var ends = SqlParameterTypes.FindPlaceholderEnds(statement.Text, MySqlEngine.Instance);
        foreach (var (index, end) in ends.Take(statement.Types.Length).Index().Reverse())
        {
            var value = statement.Values[index];
            if (statement.Types[index] == InputType.String || value.Length <= maxLength || value.AsSpan().ContainsAny('e', 'E'))
                continue;
            var scale = value.Split('.') is [_, var fraction] ? fraction.Length : 0;
            text.Insert(end, FormattableString.Invariant($" AS DECIMAL(65, {scale}))")).Insert(end - 1, "CAST(");
        }

        return statement with { Text = text.ToString() };
    }
}

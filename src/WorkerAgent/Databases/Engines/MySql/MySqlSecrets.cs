using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Runbooks.Databases.Engines.MySql;
using Cavra.Actors.Runbooks.StepConnectors.Sql;

namespace Cavra.Actors.WorkerAgent.Databases.Engines.MySql;

/// <summary>Puts secret values into statements.</summary>
internal static class MySqlSecrets
{
    private const string ModeSql = "SELECT CONCAT(@@sql_mode LIKE '%NO_BACKSLASH_ESCAPES%', LEFT(@@character_set_client, 4))";

    /// <summary>The values become parameters. A statement that takes none waits for <see cref="QuoteAsync"/>.</summary>
    internal static SqlStatement Bind(SqlStatement statement, SqlSecretValues secrets)
    {
        if (SqlSecretReferences.ManagesAccount(statement.Text, MySqlEngine.Instance))
            return statement;
        var text = SqlSecretReferences.Replace(statement.Text, MySqlEngine.Instance, _ => " ? ");
        return text == statement.Text ? statement : AddParameters(statement, secrets) with { Text = text };
    }

    /// <summary>Inserts the values that are left in a statement, quoted as the session reads them at this moment.</summary>
    internal static async Task<SqlStatement> QuoteAsync(
        SqlStatement statement, SqlSecretValues secrets, SqlSession session, CancellationToken cancellationToken)
    {
        if (secrets.IsEmpty || !SqlSecretReferences.ManagesAccount(statement.Text, MySqlEngine.Instance))
            return statement;
        // In a character set such as GBK, a backslash can become part of the character before it.
        var backslash = await session.QueryAsync(new(ModeSql, []), cancellationToken) switch
        {
            ["0utf8"] => @"\\",
            ["1utf8"] => @"\",
            _ => throw new SqlSecretException("a secret value needs a session whose character set is UTF-8"),
        };
        var text = SqlSecretReferences.Replace(statement.Text, MySqlEngine.Instance, name => $" '{Escape(secrets[name], backslash)}' ");
        return statement with { Text = text };
    }

    /// <summary>The last is how MySQL prints a text that a column's character set cannot hold.</summary>
    internal static string[] ListForms(string value) =>
    [
        Escape(value, @"\\"),
        string.Concat(Encoding.UTF8.GetBytes(value).Select(code => char.IsAscii((char)code) ? $"{(char)code}" : $@"\x{code:X2}")),
    ];

    /// <summary>Puts the values among the parameters that the statement has from other inputs.</summary>
    private static SqlStatement AddParameters(SqlStatement statement, SqlSecretValues secrets)
    {
        foreach (var (index, name) in SqlSecretReferences.ListValues(statement.Text, MySqlEngine.Instance).Index())
        {
            if (name is null)
                continue;
            var types = statement.Types.IsEmpty ? statement.Types : statement.Types.Insert(index, InputType.String);
            statement = statement with { Values = statement.Values.Insert(index, secrets[name]), Types = types };
        }

        return statement;
    }

    private static string Escape(string value, string backslash) =>
        value.Replace(@"\", backslash, StringComparison.Ordinal).Replace("'", "''", StringComparison.Ordinal);
}

using System.Text.RegularExpressions;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Runbooks.Inputs.Secrets;
using Cavra.Actors.Runbooks.StepConnectors.Sql;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Changes;
using Cavra.Actors.WorkerAgent.Channel;
using Cavra.Actors.WorkerAgent.Databases.Connector;
using Cavra.Actors.WorkerAgent.Execution;

namespace Cavra.Actors.WorkerAgent.Databases;

/// <summary>Puts a step's secret values into its statements, and removes them from whatever the database returns.</summary>
internal sealed partial class SqlSecretValues(IReadOnlyDictionary<string, string> values)
{
    internal static readonly SqlSecretValues None = new(ImmutableDictionary<string, string>.Empty);

    private const string Mask = "***";

    /// <summary>A server shortens the values in its messages, so any part of this length counts.</summary>
    private const int MinPartLength = 4;

    private const string MySqlModeSql = "SELECT CONCAT(@@sql_mode LIKE '%NO_BACKSLASH_ESCAPES%', LEFT(@@character_set_client, 4))";

    internal bool IsEmpty => values.Count == 0;

    /// <exception cref="StepStartException">The values have expired, or are not the approved ones.</exception>
    internal static async Task<SqlSecretValues> LoadAsync(StepExecution step, CancellationToken cancellationToken)
    {
        var inputs = step.Credentials.Where(file => step.Planned!.Credentials.Any(use => use.Id == file.Id && use.SealedValue is not null))
            .ToDictionary(file => SecretPlaceholder.GetKey(file.Id), file => Encoding.UTF8.GetString(file.Content.Span), StringComparer.Ordinal);
        if (inputs.Count > 0)
            return new(inputs);
        if (step.IsRollback || step.Planned!.Database!.Secrets is not { } approved || SqlScript.IsCheck(step.Command))
            return None;
        try
        {
            var bundle = await step.CopyChunks!.LoadChunkAsync(1, cancellationToken);
            return new(SqlSecretBundle.Unpack(bundle, approved)
                ?? throw new StepStartException(StepReason.DigestMismatch, "the secret values are not the ones in the request. Submit the SQL again"));
        }
        catch (OrchestratorClientException error)
        {
            throw new StepStartException(StepReason.ValueMissing, $"cannot load the secret values, which expire after 24 hours: {error.Message}");
        }
        catch (OperationCanceledException)
        {
            throw new StepStartException(StepReason.Cancelled, "the step was stopped before it ran");
        }
    }

    /// <summary>Inserts the values. On MySQL they become parameters, and a statement that takes none waits for <see cref="QuoteAsync"/>.</summary>
    internal SqlStatement Bind(SqlStatement statement, bool isPostgres)
    {
        if (IsEmpty || (!isPostgres && SqlSecretReferences.ManagesAccount(statement.Text, isPostgres)))
            return statement;
        if (isPostgres)
            return statement with { Text = SqlSecretReferences.Replace(statement.Text, isPostgres, name => $" E'{EscapeForPostgres(values[name])}' ") };
        var text = SqlSecretReferences.Replace(statement.Text, isPostgres, _ => " ? ");
        return text == statement.Text ? statement : AddMySqlParameters(statement) with { Text = text };
    }

    /// <summary>Inserts the values that are left in a MySQL statement, quoted as the session reads them at this moment.</summary>
    internal async Task<SqlStatement> QuoteAsync(SqlStatement statement, SqlSession session, CancellationToken cancellationToken)
    {
        if (IsEmpty || !SqlSecretReferences.ManagesAccount(statement.Text, isPostgres: false))
            return statement;
        // In a character set such as GBK, a backslash can become part of the character before it.
        var backslash = await session.QueryAsync(new(MySqlModeSql, []), cancellationToken) switch
        {
            ["0utf8"] => @"\\",
            ["1utf8"] => @"\",
            _ => throw new SqlSecretException("a secret value needs a session whose character set is UTF-8"),
        };
        var text = SqlSecretReferences.Replace(statement.Text, isPostgres: false, name => $" '{EscapeForMySql(values[name], backslash)}' ");
        return statement with { Text = text };
    }

    internal string? MaskValue(string? text) =>
        values.Values.Aggregate(text, (masked, value) => masked?.Replace(value, Mask, StringComparison.Ordinal));

    /// <summary>Also masks parts of the values, their quoted forms, hashes and single bytes.</summary>
    internal string MaskMessage(string text)
    {
        if (IsEmpty)
            return text;
        var isSecret = new bool[text.Length];
        foreach (var form in values.Values.SelectMany(ListForms))
            MarkParts(text, form, isSecret);
        var masked = new StringBuilder();
        for (var index = 0; index < text.Length; index++)
        {
            if (!isSecret[index])
                masked.Append(text[index]);
            else if (index == 0 || !isSecret[index - 1])
                masked.Append(Mask);
        }

        return HashRegex().Replace(masked.ToString(), Mask);
    }

    /// <summary>Puts the values among the parameters that the statement has from other inputs.</summary>
    private SqlStatement AddMySqlParameters(SqlStatement statement)
    {
        foreach (var (index, name) in SqlSecretReferences.ListMySqlValues(statement.Text).Index())
        {
            if (name is null)
                continue;
            var types = statement.Types.IsEmpty ? statement.Types : statement.Types.Insert(index, InputType.String);
            statement = statement with { Values = statement.Values.Insert(index, values[name]), Types = types };
        }

        return statement;
    }

    /// <summary>The last is how MySQL prints a text that a column's character set cannot hold.</summary>
    private static string[] ListForms(string value) =>
    [
        value, EscapeForPostgres(value), EscapeForMySql(value, @"\\"),
        string.Concat(Encoding.UTF8.GetBytes(value).Select(code => char.IsAscii((char)code) ? $"{(char)code}" : $@"\x{code:X2}")),
    ];

    private static void MarkParts(string text, string form, bool[] isSecret)
    {
        var length = Math.Min(form.Length, MinPartLength);
        var parts = Enumerable.Range(0, form.Length - length + 1).Select(start => form.Substring(start, length))
            .ToHashSet(StringComparer.OrdinalIgnoreCase);
        for (var start = 0; start + length <= text.Length; start++)
        {
            if (parts.Contains(text.Substring(start, length)))
                Array.Fill(isSecret, true, start, length);
        }
    }

    /// <summary>The result has only letters, digits and escapes, so that no setting or encoding can end the string early.</summary>
    private static string EscapeForPostgres(string value) => string.Concat(value.EnumerateRunes().Select(
        rune => rune.IsAscii && Rune.IsLetterOrDigit(rune) ? rune.ToString() : FormattableString.Invariant($@"\U{rune.Value:X8}")));

    private static string EscapeForMySql(string value, string backslash) =>
        value.Replace(@"\", backslash, StringComparison.Ordinal).Replace("'", "''", StringComparison.Ordinal);

    [GeneratedRegex(@"[0-9A-Fa-f]{32,}|\$[0-9a-z-]{1,12}\$[^\s'"")]{16,}|0x[0-9a-f]{2}\b", RegexOptions.None, Timeout.Infinite)]
    private static partial Regex HashRegex();
}

/// <summary>Thrown instead of sending a statement whose secret values cannot be quoted safely. The message contains none of them.</summary>
internal sealed class SqlSecretException(string message) : Exception(message);

using System.Text.RegularExpressions;
using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Runbooks.Inputs.Secrets;
using Cavra.Actors.Runbooks.StepConnectors.Sql;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Changes;
using Cavra.Actors.WorkerAgent.Channel;
using Cavra.Actors.WorkerAgent.Databases.Engines;
using Cavra.Actors.WorkerAgent.Execution;

namespace Cavra.Actors.WorkerAgent.Databases;

/// <summary>Puts a step's secret values into its statements, and removes them from whatever the database returns.</summary>
internal sealed partial class SqlSecretValues(IReadOnlyDictionary<string, string> values)
{
    internal static readonly SqlSecretValues None = new(ImmutableDictionary<string, string>.Empty);

    private const string Mask = "***";

    /// <summary>A server shortens the values in its messages, so any part of this length counts.</summary>
    private const int MinPartLength = 4;

    internal bool IsEmpty => values.Count == 0;

    internal string this[string name] => values[name];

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

    internal SqlStatement Bind(SqlStatement statement, DatabaseDriver driver) => IsEmpty ? statement : driver.BindSecrets(statement, this);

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

    private static IEnumerable<string> ListForms(string value) =>
        DatabaseDrivers.All.SelectMany(driver => driver.ListSecretForms(value)).Prepend(value);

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

    [GeneratedRegex(@"[0-9A-Fa-f]{32,}|\$[0-9a-z-]{1,12}\$[^\s'"")]{16,}|0x[0-9a-f]{2}\b", RegexOptions.None, Timeout.Infinite)]
    private static partial Regex HashRegex();
}

/// <summary>Thrown instead of sending a statement whose secret values cannot be quoted safely. The message contains none of them.</summary>
internal sealed class SqlSecretException(string message) : Exception(message);

using Cavra.Actors.Client;
using Cavra.Actors.Client.Models;
using Cavra.Actors.Runbooks.Loading;

namespace Cavra.Actors.Cli.Runbooks;

/// <summary>Builds the results of validations that the CLI performs itself, in the format of the API's response.</summary>
internal static class RunbookValidationBuilder
{
    internal static RunbookValidation FromLoadResult(RunbookLoadResult loaded, IEnumerable<string> warnings)
    {
        var problems = loaded.Problems.Select(p => new LocalProblem(p.Line, p.Column, p.Path, p.Message, p.Code));
        var result = new LocalValidation(loaded.IsValid, [.. problems], loaded.IsValid ? [.. warnings] : []);
        return new(ApiValue.Serialize(result, RunbookJsonContext.Default.LocalValidation).Json);
    }

    internal static ApiValue FromReadError(string message) =>
        ApiValue.Serialize(new ReadFailure(Valid: false, [new(Line: 1, Column: 1, Path: "", message)]), RunbookJsonContext.Default.ReadFailure);

    /// <summary>Appends warnings to a result, and keeps its other fields, including those that this CLI does not know.</summary>
    internal static RunbookValidation AddWarnings(RunbookValidation result, IEnumerable<string> warnings)
    {
        var fields = new OrderedDictionary<string, ApiValue>(ApiValue.From(result).Properties, StringComparer.Ordinal)
        {
            ["warnings"] = result.Warnings.Concat(warnings).ToArray(),
        };
        return new(ApiValue.FromProperties(fields).Json);
    }
}

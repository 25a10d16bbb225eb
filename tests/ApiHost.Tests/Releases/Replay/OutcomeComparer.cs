using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace Cavra.Actors.ApiHost.Tests.Releases.Replay;

/// <summary>Decides whether a difference between two releases' responses is intended.</summary>
/// <param name="correctionsFile">A file with one regular expression for each intended difference.</param>
internal sealed class OutcomeComparer(string formerDocument, string currentDocument, string correctionsFile)
{
    public const string Different = "different";

    private readonly Regex[] _corrections =
    [
        .. File.ReadLines(correctionsFile).Where(line => line is not ("" or ['#', ..]))
            .Select(line => new Regex(line, RegexOptions.NonBacktracking)),
    ];

    private readonly Regex[] _addedRoutes =
    [
        .. ListRoutes(currentDocument).Except(ListRoutes(formerDocument))
            .Select(route => Regex.Replace(route, "{[a-z0-9_]+}", "[^/]+", RegexOptions.NonBacktracking))
            .Select(pattern => new Regex($"^{pattern}$", RegexOptions.NonBacktracking)),
    ];

    public string Compare(ReplayRequest request, ReplayOutcome former, ReplayOutcome current)
    {
        if (former.ToString() == current.ToString())
            return "same";

        var route = $"{request.Method} {request.Target.Split('?')[0]}";
        var acceptedFields = former.UnknownFields.Except(current.UnknownFields).Select(path => path.Split('.')[^1]);
        var hasAddedField = acceptedFields.Any(field => currentDocument.Contains($"\"{field}\"", StringComparison.Ordinal));
        if (hasAddedField || _addedRoutes.Any(added => added.IsMatch(route)))
            return "added";

        var line = $"{request} {former} -> {current}";
        return _corrections.Any(correction => correction.IsMatch(line)) ? "corrected" : Different;
    }

    private static IEnumerable<string> ListRoutes(string document) =>
        from path in JsonNode.Parse(document)!["paths"]!.AsObject()
        from operation in path.Value!.AsObject()
        select $"{operation.Key.ToUpperInvariant()} {path.Key}";
}

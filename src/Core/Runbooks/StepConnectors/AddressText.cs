using Cavra.Actors.Runbooks.Inputs;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.StepData;

namespace Cavra.Actors.Runbooks.StepConnectors;

/// <summary>Validates URLs in step commands, and the values that are substituted into them.</summary>
internal static class AddressText
{
    /// <summary>
    /// Returns an error message if a URL's host depends on a step output, or null. A step's destinations are displayed, evaluated and
    /// approved before the run starts, so they must be known by then.
    /// </summary>
    public static string? HostProblem(RunbookStep step)
    {
        var found = InputTemplate.Names(Hosts(step)).FirstOrDefault(StepTemplates.IsOfStep);
        return found is null
            ? null
            : $"{InputTemplate.Written(found)} cannot be used as the host in a URL, because a step's destinations must be known before the run "
                + "starts. Use an input.";
    }

    /// <summary>
    /// Returns an error message if the URL contains a <c>.</c> or <c>..</c> segment and would therefore resolve to a different resource.
    /// Otherwise returns null.
    /// </summary>
    public static string? PathProblem(string address) => PathSegments.Dots(address) is not { } segment
        ? null
        : $"The URL {address} contains the segment {segment}, which servers and proxies resolve to a different path. Use the resolved path.";

    /// <summary>
    /// Returns an error message if a substituted value escapes its URL path segment, or is empty and would remove the segment. Otherwise
    /// returns null.
    /// </summary>
    /// <param name="written">The URL with templates unexpanded.</param>
    /// <param name="values">The template values, exactly as they are inserted into the URL.</param>
    /// <param name="mayEnd">Whether the last segment may be empty. A read-only request then lists the whole collection.</param>
    public static string? ValueProblem(string written, IReadOnlyDictionary<string, string> values, bool mayEnd)
    {
        var names = InputTemplate.Names([written]).ToList();
        if (names.Count == 0)
            return null;
        if (PathSegments.Dots(InputSubstitution.Fill(written, values)) is { } segment)
        {
            // Find a single value that produces the segment. There may be none if only a combination of values does.
            var culprit = names.Find(name => PathSegments.Dots(InputTemplate.Rewrite(written, n => n == name ? values[n] : "x")) is not null);
            return $"{Named(culprit ?? names[^1])} produces the segment {segment} in the URL {written}, which servers and proxies resolve to a "
                + "different path. Use a value without . or .. segments.";
        }

        var path = InputTemplate.Rewrite(written, n => values[n].Length > 0 ? "x" : Gone.ToString()).Split('?', '#')[0];
        var segments = path[Math.Max(0, PathSegments.Path(path))..].Split('/');
        var empty = Array.FindIndex(segments, s => s.Length > 0 && s.All(c => c == Gone));
        return empty < 0 || (mayEnd && empty == segments.Length - 1)
            ? null
            : $"{Named(names.First(n => values[n].Length == 0))} is empty, which would remove a segment from the URL {written}. Provide a value.";
    }

    /// <summary>
    /// Returns an error message if a value that is inserted without encoding, as in a database URL, would change the URL's structure.
    /// Otherwise returns null.
    /// </summary>
    public static string? PartProblem(string written, IReadOnlyDictionary<string, string> values)
    {
        foreach (var name in InputTemplate.Names([written]))
        {
            if (values[name].FirstOrDefault(c => c is '/' or '\\' or '?' or '#' or '&') is var sign and not default(char))
                return $"{Named(name)} contains {sign}, which changes the structure of the URL {written}. Encode it as {Uri.HexEscape(sign)}.";
        }

        return ValueProblem(written, values, mayEnd: true);
    }

    // A private-use character that marks an empty value. It does not occur in URLs.
    private const char Gone = '\uE000';

    /// <summary>Describes an input or step output by name, for the start of an error message.</summary>
    public static string Named(string name) => StepTemplates.IsOfStep(name) ? name : $"The input {name}";

    /// <summary>Returns the host part of each URL in the step's command and rollback, with templates unexpanded.</summary>
    public static IEnumerable<string> Hosts(RunbookStep step) =>
        step.Command.Argv.Concat(step.Rollback?.Command.Argv ?? []).Where(w => w.Contains("://", StringComparison.Ordinal)).Select(Host);

    private static string Host(string address)
    {
        var start = address.IndexOf("://", StringComparison.Ordinal) + 3;
        var end = address.AsSpan(start).IndexOfAny('/', '?', '#');
        return end < 0 ? address[start..] : address.Substring(start, end);
    }
}

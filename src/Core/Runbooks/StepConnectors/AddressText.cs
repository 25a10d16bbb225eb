using Cavra.Actors.Runbooks.Inputs;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.StepData;

namespace Cavra.Actors.Runbooks.StepConnectors;

/// <summary>Addresses in commands.</summary>
internal static class AddressText
{
    /// <summary>
    /// What a step reaches is shown, judged and approved before the run starts, so the host in its address must be known by then. Null when it is.
    /// </summary>
    public static string? HostProblem(RunbookStep step)
    {
        var found = InputTemplate.Names(Hosts(step)).FirstOrDefault(StepTemplates.IsOfStep);
        return found is null
            ? null
            : $"{InputTemplate.Written(found)} cannot be used as the host in a URL, because a step's destinations must be known before the run "
                + "starts. Use an input.";
    }

    /// <summary>Why an address, as written or with values in place, reaches another resource than it names; null when it does not.</summary>
    public static string? PathProblem(string address) => PathSegments.Dots(address) is not { } segment
        ? null
        : $"The URL {address} contains the segment {segment}, which servers and proxies resolve to a different path. Use the resolved path.";

    /// <summary>
    /// What is wrong with values in the path of an address; null when each stays in its segment. One that is empty would make the segment vanish.
    /// </summary>
    /// <param name="written">The address, templates in place.</param>
    /// <param name="values">Their values, as they are put into the address.</param>
    /// <param name="mayEnd">Whether the last segment may be empty: a request that only reads then shows the whole folder.</param>
    public static string? ValueProblem(string written, IReadOnlyDictionary<string, string> values, bool mayEnd)
    {
        var names = InputTemplate.Names([written]).ToList();
        if (names.Count == 0)
            return null;
        if (PathSegments.Dots(InputSubstitution.Fill(written, values)) is { } segment)
        {
            // The value that does it alone; several may only do it together.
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
    /// What is wrong with values that stand in an address as they are, as in those of databases; null when none adds a part to it.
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

    // Stands for a value without text; no address has it.
    private const char Gone = '\uE000';

    /// <summary>A value as people know it, by the name of its template.</summary>
    public static string Named(string name) => StepTemplates.IsOfStep(name) ? name : $"The input {name}";

    /// <summary>The hosts in the addresses of its commands, templates in place.</summary>
    public static IEnumerable<string> Hosts(RunbookStep step) =>
        step.Command.Argv.Concat(step.Rollback?.Command.Argv ?? []).Where(w => w.Contains("://", StringComparison.Ordinal)).Select(Host);

    private static string Host(string address)
    {
        var start = address.IndexOf("://", StringComparison.Ordinal) + 3;
        var end = address.AsSpan(start).IndexOfAny('/', '?', '#');
        return end < 0 ? address[start..] : address.Substring(start, end);
    }
}

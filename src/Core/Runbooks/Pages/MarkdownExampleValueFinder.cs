using System.Text.RegularExpressions;

namespace Cavra.Actors.Runbooks.Pages;

/// <summary>Finds literal values in a command that the author may have meant only as an illustration.</summary>
internal static partial class MarkdownExampleValueFinder
{
    private const RegexOptions Options = RegexOptions.ExplicitCapture | RegexOptions.Multiline;

    // Limits the time that the patterns take. Commands that people type are much shorter.
    private const int MaxScriptLength = 16 * 1024;

    // The first alternatives of both patterns, which skip comments, placeholders, shell variables and Go or JSONPath templates.
    private const string Skipped = @"(^|[ \t])#.*|<[^<>\n]{1,110}>|\$\{[^}\n]{0,200}\}|\$\w+|(jsonpath|template|columns|format)[= ]('[^'\n]*'|""[^""\n]*""|\S+)|";

    // Kubernetes generates the suffixes of pod names from these characters.
    private const string Generated = "[bcdfghjklmnpqrstvwxz2456789]";

    /// <summary>Returns the values that are almost never meant literally, such as <c>my-pod</c> or a generated pod name.</summary>
    public static IEnumerable<MarkdownPlaceholder> FindExamples(string script) =>
        ExampleRegex.Matches(Limit(script)).Where(m => m.Groups["value"].Success)
            .Select(m => new MarkdownPlaceholder(SuggestName(m), m.Groups["value"].Index, m.Groups["value"].Value));

    /// <summary>
    /// Returns the values that identify one particular thing, such as <c>node-3</c>, an address or a date. Only the author knows whether
    /// they apply to every run.
    /// </summary>
    public static IEnumerable<string> FindSpecificValues(string script) =>
        SpecificRegex.Matches(Limit(script)).Select(m => m.Groups["value"].Value).Where(v => v.Length > 0 && !TechnicalTermRegex.IsMatch(v))
            .Distinct(StringComparer.Ordinal);

    /// <summary>Returns the part of a script that is searched for values without angle brackets.</summary>
    public static string Limit(string script) => script[..Math.Min(script.Length, MaxScriptLength)];

    // The name is derived from the value, so that different values are asked for separately.
    private static string SuggestName(Match match)
    {
        var name = NonWordRegex().Replace(match.Groups["value"].Value.ToLowerInvariant(), "_").Trim('_');
        name = name is [>= 'a' and <= 'z', ..] ? name : $"value_{name}".TrimEnd('_');
        return name[..Math.Min(name.Length, 64)];
    }

    private static BoundedRegex ExampleRegex => field ??= new(
        @"(?<value>\{\{ ?\$labels\.\w+ ?\}\})|" + Skipped
            + @"(?<![\w.-])(?<value>(my|some|example|sample)[-_][a-z][\w-]{0,60}"
            + @"|my(app|bucket|cluster|db|database|file|group|host|namespace|node|password|pod|project|server|service|user)\w{0,20}"
            + @"|([\w-]{1,63}\.){0,5}example\.(com|org|net)|foo(bar)?|YOUR[-_][\w-]{1,60}|(192\.0\.2|198\.51\.100|203\.0\.113|1\.2\.3)\.\d{1,3}|10\.0\.0\.1"
            + @"|[\w.-]{0,60}(?<![A-Za-z])(x{3,}|[xX]\.[xXyY]\.[xXzZ]|YYYY-?MM-?DD|yyyy-mm-dd)[\w.-]{0,60}|X{3,}"
            + @"|(pod|node|host|cluster|namespace|deployment|service|container|bucket|user|app)[-_]name"
            + @"|[a-z][a-z0-9-]{0,60}-(" + Generated + "{8,10}-" + Generated + @"{5}|(?=\w{0,4}\d)(?=\w{0,4}[a-z])" + Generated + "{5})"
            + @"|ip-\d{1,3}(-\d{1,3}){3}[\w.-]{0,60}|(i|vol|snap)-[0-9a-f]{8,17})(?![\w=-])"
            + @"|(?<=[ =/])(?<value>\[[a-z]{2,20}([ _-][a-z]{2,20}){1,5}\]|\{[A-Za-z]{2,20}([_-][A-Za-z]{2,20}){1,5}\})(?=[\s/]|$)"
            + @"|(?<= )(?<value>\.\.\.)(?= |$)", Options);

    private static BoundedRegex SpecificRegex => field ??= new(
        Skipped + @"<<-?\s*\S+|^\w+$|(?<![\w-])--?[A-Za-z][\w-]*|\b\w+=(?!=)"
            + @"|(?<![\w.-])(?<value>(?=[\w.-]{0,80}\d)[A-Za-z][\w.-]{2,80}|\d[\w.-]{3,80}|[A-Z]{3,}([_-][A-Z]+)*|[\w.-]{1,60}@[\w.-]{1,80})(?![\w-])",
        Options);

    private static BoundedRegex TechnicalTermRegex => field ??= new(
        @"^(base64|(sha|md)\d+(sum)?|x509|utf-?8|[ek]\d{1,2}s?|ec2|s3api|route53|python3?|pip3|ext[34]|ipv[46]|v\d((alpha|beta)\d)?|127\.0\.0\.1|0\.0\.0\.0|\d+[a-zA-Z]{1,2}"
            + @"|[a-z.-]*k8s[a-z.-]*|GET|POST|PUT|PATCH|HEAD|DELETE|SELECT|FROM|WHERE|ORDER|GROUP|LIMIT|COUNT|AND|NOT|NULL|DESC|INFO|WARN|ERROR|EOF|JSON|HUP|TERM|KILL)$",
        RegexOptions.ExplicitCapture);

    [GeneratedRegex("[^a-z0-9]+", RegexOptions.None, Timeout.Infinite)]
    private static partial Regex NonWordRegex();
}

using System.Collections.Frozen;
using System.Text.RegularExpressions;
using Cavra.Actors.CommandAnalysis.Spelling;

namespace Cavra.Actors.CommandAnalysis.Network;

/// <summary>Recognizes URLs that name an action, because many administration APIs make changes in response to a GET request.</summary>
internal static partial class UrlActionClassifier
{
    // These name an action anywhere in the path, and as a parameter's name or value.
    private static readonly FrozenSet<string> Verbs = WordSet.FromText("""
        delete del remove rm drop destroy purge flush truncate wipe erase clear clean cleanup prune evict expire expunge invalidate reset revoke
        stop restart reboot reload shutdown poweroff halt kill terminate quit quitquitquit abort cancel pause unpause resume suspend drain
        enable disable activate deactivate toggle undeploy redeploy uninstall unload unregister deregister decommission unlock unban
        failover switchover promote demote rollback restore reindex rebuild rebalance optimize forcemerge rotate exec execute invoke
        """);

    // These are also nouns and ordinary parameters, so they name an action only at the end of the path.
    private static readonly FrozenSet<string> FinalVerbs = WordSet.FromText("""
        start run trigger launch build deploy install upgrade update create add insert set put write save edit modify change rename move apply
        sync refresh migrate import backup compact vacuum gc repair scale resize send publish submit approve reject retry renew register
        lock block ban mute close exit commit merge switch on off down quiet
        """);

    // After a verb, these make it the subject of a report, as in restart-count.
    private static readonly FrozenSet<string> ReportWords = WordSet.FromText(
        "status health info count total time progress required policy service server api manager version id date");

    private static readonly FrozenSet<string> ActionParameters = WordSet.FromText("action act cmd command op operation do _method");

    // The values of an action parameter that only read.
    private static readonly FrozenSet<string> ReadWords = WordSet.FromText("""
        get head list show view read open query search find describe status stat stats state info details summary health healthcheck check ping
        version indexversion metrics monitor report count help raw
        """);

    // Their values select what to show.
    private static readonly FrozenSet<string> FilterParameters = WordSet.FromText(
        "q query search filter filter_path fields h s sort name match[] collect[] tag label metric module target status actions include exclude");

    private static readonly FrozenSet<string> FileExtensions = WordSet.FromText(
        ".sh .txt .md .log .yaml .yml .js .css .png .svg .gz .tgz .xz .zip .deb .rpm .pdf .sql .conf");

    /// <summary>Returns the word that names an action, or null. It comes from a fixed list, so it is never a secret.</summary>
    public static string? FindAction(string url)
    {
        var parts = url.Split('#')[0].Split('?', 2);
        var path = Uri.UnescapeDataString(parts[0].Split("://", 2)[^1]);
        string[] segments = [.. path.Split('/').Skip(1).Select(segment => segment.Split(';')[0]).Where(segment => segment is not ("" or "."))];
        var parameters = parts.Length > 1 ? parts[1].Split('&') : [];
        return FindInPath(segments) ?? parameters.Select(FindInParameter).FirstOrDefault(action => action is not null);
    }

    private static string? FindInPath(string[] segments)
    {
        // As in /restart/status, which reports on an action.
        if (segments is [.., not ("set" or "reset" or "clear" or "delete"), "status" or "health" or "progress"])
            return FindInPath([.. segments[..^2], ""]);
        var hasParentSegment = segments.Contains("..");
        foreach (var (index, segment) in segments.Index())
        {
            var isLast = index == segments.Length - 1;
            var isJolokia = index > 0 && segments[index - 1] == "jolokia";
            // What follows is the name of a statistic, as in /_stats/flush.
            if (!hasParentSegment && (segment is "_cat" or "_stats" || (isJolokia && segment == "read") || IsStatisticsRoot(segments, index)))
                return null;
            if (isLast && FileExtensions.Contains(Path.GetExtension(segment)))
                return null;
            var isFinal = isLast || isJolokia || segment is "set" or "add" or "create" or "update" or "start" or "trigger";
            if (FindVerb(SplitWords(segment), isFinal) is { } verb)
                return verb;
        }

        return null;
    }

    private static bool IsStatisticsRoot(string[] segments, int index) =>
        (segments[0], segments[index]) is ("_nodes", "stats") or ("actuator", "metrics" or "health") or ("_snapshot" or "readyz" or "livez", _);

    private static string? FindInParameter(string parameter)
    {
        var parts = Array.ConvertAll(parameter.Split('=', 2), part => Uri.UnescapeDataString(part.Replace('+', ' ')));
        var name = parts[0].ToLowerInvariant();
        var value = parts.ElementAtOrDefault(1) ?? "";
        if (StatementRegex().Match(value) is { Success: true } statement)
            return statement.Groups["verb"].Value.ToLowerInvariant();
        if (FilterParameters.Contains(name))
            return null;
        var words = SplitWords(value);
        if (ActionParameters.Contains(name))
            return FindVerb(words, isFinal: true) ?? (words.Any(IsReadWord) ? null : name + "=");
        var isSwitch = value is "" or "1" or "true" or "yes" or "on";
        // A range has a start and a stop, and status pages refresh themselves.
        if (value is "false" or "no" || name is "start" or "refresh" || (name == "stop" && !isSwitch))
            return null;
        var verb = FindVerb(SplitWords(parts[0]), isFinal: isSwitch || name is "set" or "add" or "create");
        return verb ?? (words.Length <= 2 ? FindVerb(words, isFinal: name == "method") : null);
    }

    private static bool IsReadWord(string word) => ReadWords.Contains(word) || word.EndsWith("status", StringComparison.Ordinal)
        || word.StartsWith("list", StringComparison.Ordinal) || word.StartsWith("get", StringComparison.Ordinal);

    private static string? FindVerb(string[] words, bool isFinal)
    {
        if (words is [] or ["last" or "get" or "list" or "is" or "can" or "show" or "no", ..])
            return null;
        var isOrder = words[0] is "set" or "reset" or "clear" or "delete" or "stop"
            || words is ["restart" or "start" or "reload" or "shutdown" or "kill" or "enable" or "disable", "service" or "server"];
        if (ReportWords.Contains(words[^1]) && !isOrder)
            return null;
        var verbs = Array.ConvertAll(words, word => ObjectSuffixRegex().Replace(word, ""));
        return Array.Find(verbs, Verbs.Contains) ?? (isFinal && FinalVerbs.Contains(verbs[0]) ? verbs[0] : null);
    }

    private static string[] SplitWords(string text) => [.. WordRegex.Matches(text).Select(match => match.Value.ToLowerInvariant())];

    private static BoundedRegex WordRegex => field ??= new("[A-Z]?[a-z][a-z0-9]*|[A-Z]+(?![a-z])|[0-9][a-z0-9]*", limitMs: 5000);

    // Names such as flushall and clearcache have no separator.
    [GeneratedRegex(@"(?<=...)(?<!inst)(all|db|cache|data|index|user|config|logs|stats|queue)\z", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex ObjectSuffixRegex();

    [GeneratedRegex(
        """
        (\A|;)\s*(?<verb>drop|delete|truncate|alter|create|insert|update|grant|revoke|kill|rename|optimize|detach|set)\s+["`\w]
        | \bselect\s.*\s(?<verb>into)\s | <(?<verb>delete|commit|optimize)\b
        """,
        RegexOptions.ExplicitCapture | RegexOptions.IgnoreCase | RegexOptions.CultureInvariant | RegexOptions.IgnorePatternWhitespace
        | RegexOptions.NonBacktracking)]
    private static partial Regex StatementRegex();
}

using System.Text.RegularExpressions;

namespace Cavra.Actors.SystemTests.Approvals;

/// <summary>Reads the diffs and lists of one step on a host, as an approver does.</summary>
internal sealed partial class HostPreviewReader(Prediction prediction, string preview)
{
    private const RegexOptions Options = RegexOptions.ExplicitCapture;
    private const int RegexTimeout = 60_000;

    private string _path = "";
    private string _listVerb = "";
    private bool _isInHunk;

    internal void Read()
    {
        foreach (var line in preview.Split('\n'))
        {
            ReadDiff(line);
            ReadList(line);
            ReadContainer(line);
        }

        if (CheckoutRegex().Match(preview) is { Success: true } checkout)
            ReadCheckout(checkout.Groups["path"].Value, checkout.Groups["commit"].Value);
    }

    [GeneratedRegex(@"^(create|update|delete|unchanged) (?<path>/\S+)", Options, RegexTimeout)]
    private static partial Regex FileRegex();

    [GeneratedRegex(@"^rename (the directory )?(?<path>/\S+) to (?<target>/\S+)", Options, RegexTimeout)]
    private static partial Regex RenameRegex();

    [GeneratedRegex(@"^(?<verb>[a-z ]+) \d+ entr(y|ies)", Options, RegexTimeout)]
    private static partial Regex ListRegex();

    [GeneratedRegex(@"^  ([-dl][-rwx]{9} .* |destination:) (?<path>/\S+)$", Options, RegexTimeout)]
    private static partial Regex EntryRegex();

    [GeneratedRegex(@"^  (?<action>[a-z]+)  (?<service>\w+): (.* -> )?(?<image>\S+) ", Options, RegexTimeout)]
    private static partial Regex ContainerRegex();

    [GeneratedRegex(@"^  to (?<commit>[0-9a-f]{7})  \S+ in (?<path>/\S+)$", Options | RegexOptions.Multiline, RegexTimeout)]
    private static partial Regex CheckoutRegex();

    [GeneratedRegex(@"^    (?<status>[AMDT]) (?<name>\S+)$", Options, RegexTimeout)]
    private static partial Regex TrackedFileRegex();

    private void ReadDiff(string line)
    {
        if (RenameRegex().Match(line) is { Success: true } rename)
            prediction.Rename(rename.Groups["path"].Value, rename.Groups["target"].Value);
        else if (FileRegex().Match(line) is { Success: true } file)
            (_path, _isInHunk) = (file.Groups["path"].Value, false);
        else if (line.StartsWith("@@", StringComparison.Ordinal))
            _isInHunk = true;
        else if (line.StartsWith("  content not shown", StringComparison.Ordinal))
            prediction.Allow(property => property == new Property(_path, "content"));
        else if (line is ['+' or '-', ..] && _isInHunk)
            prediction.ApplyToLines(line[0], new(_path, "content"), line[1..]);
        else if (line is ['+' or '-', ' ', ..])
            prediction.Apply(line[0], new(_path, "type"), line[2..]);
    }

    private void ReadList(string line)
    {
        if (ListRegex().Match(line) is { Success: true } list)
            _listVerb = list.Groups["verb"].Value;
        if (EntryRegex().Match(line) is not { Success: true } entry)
            return;
        var path = entry.Groups["path"].Value;
        if (_listVerb == "delete")
            prediction.Remove(path);
        else
            prediction.Allow(property => property.IsWithin(path));
    }

    private void ReadContainer(string line)
    {
        if (ContainerRegex().Match(line) is not { Success: true } container)
            return;
        var subject = $"container {container.Groups["service"]}";
        var action = container.Groups["action"].Value;
        if (action == "remove")
        {
            prediction.Remove(subject);
            return;
        }

        prediction.Set(new(subject, "image"), container.Groups["image"].Value);
        if (action == "unchanged")
            return;
        prediction.Set(new(subject, "state"), action == "stop" ? "stopped" : "running");
        if (action != "stop")
            prediction.RequireChange(new(subject, Property.Instance));
    }

    private void ReadCheckout(string folder, string commit)
    {
        var head = new Property(folder, "commit");
        var release = new Property(folder, "release");
        if (!preview.Contains("already contains the target", StringComparison.Ordinal))
        {
            prediction.Set(release, commit);
            prediction.Set(head, commit);
        }

        if (preview.Contains("has local commits", StringComparison.Ordinal))
            prediction.Allow(property => property == head);

        var lines = preview.Split('\n').ToLookup(line => TrackedFileRegex().IsMatch(line));
        var named = lines[false].SelectMany(line => line.Split(' ', ',')).Select(word => $"{folder}/{word.TrimEnd('.', ':')}").ToList();
        foreach (var file in lines[true].Select(line => TrackedFileRegex().Match(line)))
            ReadTrackedFile($"{folder}/{file.Groups["name"]}", file.Groups["status"].Value, named);
        prediction.Allow(property => named.Exists(property.IsWithin));
        // The target is known even if its commits and files are not.
        if (preview.Contains("has not fetched", StringComparison.Ordinal))
            prediction.Allow(property => property.IsWithin(folder) && property != release);
        if (preview.Contains("are discarded", StringComparison.Ordinal))
            prediction.Allow(property => property.IsWithin(folder) && property.Subject != folder);
    }

    /// <param name="named">The paths that the preview's other lines mention.</param>
    private void ReadTrackedFile(string path, string status, List<string> named)
    {
        if (status == "A" && prediction.Exists(path) && !named.Contains(path))
            prediction.Contradict($"{path} is shown as added, but it replaces a local file");
        if (status == "D")
            prediction.Remove(path);
        else
            prediction.Allow(property => property.IsWithin(path));
    }
}

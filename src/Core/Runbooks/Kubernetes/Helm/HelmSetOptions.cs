using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.CommandAnalysis.Kubernetes;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Runbooks.Kubernetes.Helm;

/// <summary>The options of one Helm call that set values. It moves values into files, so that Helm still computes the same result.</summary>
public sealed class HelmSetOptions
{
    private const string FileOption = "--set-file";

    private readonly string _text;

    // In the order in which Helm applies them.
    private readonly List<(KubeOption Option, List<HelmAssignment> Assignments)> _options;

    /// <param name="text">The line that contains the call.</param>
    public HelmSetOptions(KubeCall helm, string text)
    {
        _text = text;
        _options =
        [
            .. from option in helm.Options
               where option.Value is not null && HelmSetParser.Options.Contains(option.Name)
               orderby HelmSetParser.Options.IndexOf(option.Name)
               select (option, HelmSetParser.Parse(option.Name, option.Value!)),
        ];
        var assignments = _options.Where(entry => entry.Option.Name != FileOption).SelectMany(entry => entry.Assignments);
        Values = HelmValue.AddItemNames([.. assignments.SelectMany(assignment => assignment.Values)]);
    }

    public List<HelmValue> Values { get; }

    /// <summary>The keys of <c>--set-file</c>, each with the path of its file as the text.</summary>
    public IEnumerable<HelmValue> Files =>
        _options.Where(entry => entry.Option.Name == FileOption).SelectMany(entry => entry.Assignments).SelectMany(assignment => assignment.Values);

    /// <summary>Takes values out of the command. One in a word that the shell computes stays, and the server then refuses the command.</summary>
    /// <param name="addFile">Stores a value, and returns the path of its file.</param>
    public void MoveToFiles(IEnumerable<HelmValue> secrets, TextEdits edits, Func<HelmValue, string> addFile)
    {
        var moved = secrets.Select(value => (value.Path, value.Text)).ToHashSet();
        var later = new Queue<HelmAssignment>(_options.SelectMany(entry => entry.Assignments));
        var added = new StringBuilder();
        foreach (var (option, assignments) in _options)
        {
            var canEdit = option.Name != FileOption && IsFixed(option.Last) && assignments.TrueForAll(assignment => assignment.Remove is not null);
            var kept = new List<string?>();
            foreach (var assignment in assignments)
            {
                later.Dequeue();
                var values = assignment.Values.FindAll(value => canEdit && moved.Contains((value.Path, value.Text)));
                var paths = values.Select(value => value.Path).ToHashSet(StringComparer.Ordinal);
                kept.Add(paths.Count == 0 ? assignment.Source : assignment.Remove!(paths));
                foreach (var value in values.Where(value => !later.Any(other => Replaces(other, value.Path))))
                    added.Append(' ').Append(FormatOption(option.Name, assignment, value, addFile(value)));
            }

            if (!kept.SequenceEqual(assignments.Select(assignment => assignment.Source), StringComparer.Ordinal))
                Rewrite(option, [.. kept.OfType<string>()], edits);
        }

        if (added.Length == 0)
            return;
        var end = _options.Max(entry => entry.Option.Last.End);
        edits.Replace(end, end, added.ToString());
    }

    private static void Rewrite(KubeOption option, List<string> assignments, TextEdits edits)
    {
        if (assignments.Count == 0)
            edits.Remove(option.Start, option.Last.End);
        else
            edits.Replace(option.Start, option.Last.End, $"{option.Name} {ShellQuoting.Quote(string.Join(',', assignments))}");
    }

    /// <summary>A file always gives a string, so the shell reads a number.</summary>
    private static string FormatOption(string option, HelmAssignment assignment, HelmValue value, string file) =>
        assignment.Numbers.Contains(value.Path)
            ? $"{option} {ShellQuoting.Quote(value.Path + "=")}\"$(cat {file})\""
            : $"{FileOption} {ShellQuoting.Quote($"{value.Path}={file}")}";

    private static bool Replaces(HelmAssignment assignment, string path)
    {
        var keys = assignment.Key.Length == 0 ? assignment.Values.ConvertAll(value => value.Path) : [assignment.Key];
        return keys.Exists(key => path.StartsWith(key, StringComparison.Ordinal) && path[key.Length..] is "" or ['.' or '[', ..]);
    }

    /// <summary>To the shell, <c>env[0].value=x</c> is a pattern that matches no file.</summary>
    private bool IsFixed(TypedWord word) => word.IsLiteral || !_text.AsSpan(word.Start..word.End).ContainsAny("$`{");
}

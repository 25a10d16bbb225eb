namespace Cavra.Actors.Runbooks.Reading;

/// <summary>Collects validation problems, up to a limit, and returns them in document order.</summary>
internal sealed class RunbookProblemCollector
{
    private readonly List<RunbookProblem> _problems = [];
    private int _droppedCount;

    public bool HasProblems => _problems.Count > 0;

    /// <summary>
    /// Returns whether the field already has a problem. Used to avoid reporting the same mistake again from a more specific rule.
    /// </summary>
    public bool HasProblemAt(string path) => _problems.Exists(p => p.Path == path);

    public void Add(SourcePosition mark, string path, string message, string? code = null)
    {
        var problem = new RunbookProblem(mark.Line, mark.Column, path, message) { Code = code };
        if (_problems.Contains(problem))
            return;
        if (_problems.Count < RunbookDocumentLimits.MaxProblems)
            _problems.Add(problem);
        else
            _droppedCount++;
    }

    public void AddDuplicate(RawField field) => Add(field.Mark, field.Name, $"Duplicate field {field.Name}.");

    public IReadOnlyList<RunbookProblem> ToSortedList()
    {
        var ordered = _problems.OrderBy(p => p.Line).ThenBy(p => p.Column).ToList();
        if (_droppedCount > 0)
            ordered.Add(new RunbookProblem(ordered[^1].Line, ordered[^1].Column, "", $"{_droppedCount} more problems are not shown."));
        return ordered;
    }
}

using Cavra.Actors.CommandAnalysis.Values;

namespace Cavra.Actors.CommandAnalysis;

/// <summary>Collects the parts of the simple command that is being read.</summary>
internal sealed class ScriptCommandBuilder
{
    public List<string> Assignments { get; } = [];

    public List<ShellAssignment> AssignmentWords { get; } = [];

    /// <summary>The elements of the arrays that the command declares, by the index of their <c>NAME=</c> word.</summary>
    public Dictionary<int, List<ShellWord>>? Arrays { get; set; }

    public List<ShellWord> Words { get; } = [];

    public List<ShellWord> Writes { get; } = [];

    public ShellWord? Input { get; set; }

    public HereDocument? Document { get; set; }

    /// <summary>Whether the words are a loop's variable and values rather than a command.</summary>
    public bool IsLoopHeader { get; set; }

    /// <summary>Whether the command starts with a redirection, <c>time</c>, <c>!</c> or a quoted word.</summary>
    public bool HasPrefix { get; set; }

    public bool IsEmpty => Assignments.Count == 0 && Writes.Count == 0 && (Words.Count == 0 || IsLoopHeader);

    public ScriptCommand Build() => new([.. Assignments], IsLoopHeader ? [] : [.. Words], [.. Writes], Input) { Document = Document };

    public void Clear()
    {
        Assignments.Clear();
        AssignmentWords.Clear();
        Words.Clear();
        Writes.Clear();
        (Input, Document, Arrays) = (null, null, null);
        (IsLoopHeader, HasPrefix) = (false, false);
    }
}

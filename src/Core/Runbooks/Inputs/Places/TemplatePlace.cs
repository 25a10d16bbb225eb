using Cavra.Actors.CommandAnalysis.Code;

namespace Cavra.Actors.Runbooks.Inputs.Places;

/// <summary>One template of a command and what reads the text around it.</summary>
/// <param name="name">The input.</param>
/// <param name="element">Index of the argument that it stands in.</param>
internal sealed class TemplatePlace(string name, int element)
{
    private readonly List<Func<string, string>> _quoting = [];

    public string Name { get; } = name;

    public int Element { get; } = element;

    /// <summary>No value that the input's declaration allows could become code (<see cref="HarmlessInputs"/>).</summary>
    public bool IsHarmless { get; set; }

    /// <summary>Why a value could become code here, or null.</summary>
    public string? Problem { get; private set; }

    /// <summary>Adds the rule of one more reader; the outermost comes first.</summary>
    public void Quote(Func<string, string> rule) => _quoting.Add(rule);

    /// <summary>A value that the program would take for an option with code becomes a name in the current folder.</summary>
    public void GuardOption(Interpreter row) => _quoting.Add(value => row.TakesAsCode(value) ? "./" + value : value);

    /// <param name="problem">A sentence; <c>{0}</c> stands for the template.</param>
    public void Refuse(string problem)
    {
        if (!IsHarmless)
            Problem ??= problem.Replace("{0}", InputTemplate.Written(Name), StringComparison.Ordinal);
    }

    /// <summary>The value as it has to stand in the text.</summary>
    public string Write(string value)
    {
        for (var i = _quoting.Count - 1; i >= 0; i--)
            value = _quoting[i](value);
        return value;
    }
}

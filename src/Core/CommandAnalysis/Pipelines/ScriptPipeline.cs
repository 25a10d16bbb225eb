namespace Cavra.Actors.CommandAnalysis.Pipelines;

/// <summary>The construct that directly contains a pipeline.</summary>
internal enum PipelineScope
{
    /// <summary>The script, a branch or a loop.</summary>
    Block,

    /// <summary>Braces, as around a function's body.</summary>
    Braces,

    Subshell,

    /// <summary>A command substitution, or a process substitution that a command reads.</summary>
    Substitution,

    /// <summary>A process substitution that a command writes to.</summary>
    OutputSubstitution,
}

/// <summary>One or more commands that are joined by pipes.</summary>
/// <param name="parent">The command that contains the pipeline, or null.</param>
internal sealed class ScriptPipeline(PipelineStage? parent, PipelineScope scope)
{
    public PipelineStage? Parent => parent;

    public PipelineScope Scope => scope;

    public List<PipelineStage> Stages { get; } = [];

    /// <summary>Whether <c>if</c>, <c>while</c>, <c>until</c> or <c>!</c> tests its status.</summary>
    public bool IsCondition { get; set; }

    /// <summary>The operator that ends it, such as <c>&amp;&amp;</c>. Empty for a line break or a semicolon.</summary>
    public string Follower { get; set; } = "";

    /// <summary>Whether the script acts on its status, so that <c>set -e</c> does not.</summary>
    public bool IsTested => IsCondition || Follower is "&&" or "||";

    public int Start => Stages[0].Start;

    public int End => Stages[^1].End;

    /// <summary>The commands that contain the pipeline, from the innermost.</summary>
    public IEnumerable<PipelineStage> Ancestors
    {
        get
        {
            for (var stage = Parent; stage is not null; stage = stage.Pipeline.Parent)
                yield return stage;
        }
    }
}

/// <summary>A simple or compound command in a pipeline, with its redirections.</summary>
internal sealed class PipelineStage(ScriptPipeline pipeline, int start)
{
    public ScriptPipeline Pipeline => pipeline;

    public int Start { get; } = start;

    public int End { get; set; } = start;

    public bool IsCompound { get; set; }

    /// <summary>The words of a simple command.</summary>
    public IReadOnlyList<ShellWord> Words { get; set; } = [];

    /// <summary>Whether it redirects to a file other than <c>/dev/null</c>.</summary>
    public bool WritesFile { get; set; }

    public string Program => Words.Count == 0 ? "" : Words[0].Text;

    /// <summary>Whether the next command of the pipeline reads its output.</summary>
    public bool IsFeeder => this != pipeline.Stages[^1];
}

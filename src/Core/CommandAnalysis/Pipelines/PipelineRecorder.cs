namespace Cavra.Actors.CommandAnalysis.Pipelines;

/// <summary>Records where a script's pipelines and their commands start and end, while <see cref="ShellScriptReader"/> reads it.</summary>
internal sealed class PipelineRecorder
{
    private readonly Stack<Block> _blocks = [];
    private string? _keyword;

    public List<ScriptPipeline> Pipelines { get; } = [];

    /// <summary>Whether a block's keywords do not pair up, so that the positions are unreliable.</summary>
    public bool IsUnbalanced { get; private set; }

    /// <summary>Starts a list of commands that ends with a parenthesis, a case item or the text.</summary>
    public void OpenList(PipelineScope scope)
    {
        var parent = _blocks.TryPeek(out var outer) ? outer.Stage ?? outer.Parent : null;
        if (scope == PipelineScope.Subshell && parent is not null)
            parent.IsCompound = true;
        _blocks.Push(new(parent, scope, closer: null));
    }

    public void CloseList()
    {
        while (_blocks.Pop().Closer is not null)
            IsUnbalanced = true;
    }

    /// <summary>Call it before each word, redirection or parenthesis, so that the lists within it know their parent.</summary>
    public void BeginToken(int position)
    {
        var block = _blocks.Peek();
        if (block.Stage is not null || block.IsLoopHeader)
            return;
        block.Pipeline ??= new(block.Parent, block.Scope) { IsCondition = block.IsCondition };
        block.Stage = new(block.Pipeline, position);
    }

    /// <summary>Marks the current token as a word in a position where it can be a keyword.</summary>
    public void RecordKeyword(string word) => _keyword = word;

    public void EndToken(int position)
    {
        var block = _blocks.Peek();
        var keyword = _keyword;
        _keyword = null;
        switch (keyword)
        {
            case "!" or "time" when block.Stage is { } prefix && prefix.Start == prefix.End:
                prefix.Pipeline.IsCondition |= keyword == "!";
                block.Stage = null;
                break;
            case "then" or "do" or "else" or "elif":
                block.EndPipeline();
                block.IsLoopHeader = false;
                block.IsCondition = keyword == "elif";
                break;
            case "fi" or "done" or "}":
                CloseBlock(keyword, position);
                break;
            default:
                Extend(block, position);
                OpenBlock(block.Stage, keyword);
                break;
        }
    }

    public void RecordCommand(ScriptCommandBuilder command)
    {
        if (_blocks.Peek().Stage is not { } stage)
            return;
        stage.Words = [.. command.Words];
        stage.WritesFile = command.Writes.Exists(target => target.Text != "/dev/null");
    }

    /// <param name="text">The script from the separator on.</param>
    public void RecordSeparator(ReadOnlySpan<char> text)
    {
        var block = _blocks.Peek();
        // A line break can follow a pipe.
        if (block.Stage is null)
            return;
        block.Pipeline!.Follower = text switch
        {
            ['&', '&', ..] => "&&",
            ['|', '|', ..] => "||",
            ['&', ..] => "&",
            _ => "",
        };
        if (text[0] == '|' && block.Pipeline.Follower.Length == 0)
            block.Stage = null;
        else
            block.EndPipeline();
    }

    private void Extend(Block block, int position)
    {
        if (block.Stage is not { } stage)
            return;
        if (stage.Start == stage.End)
        {
            stage.Pipeline.Stages.Add(stage);
            if (stage.Pipeline.Stages.Count == 1)
                Pipelines.Add(stage.Pipeline);
        }

        stage.End = position;
    }

    private void OpenBlock(PipelineStage? stage, string? keyword)
    {
        Block? block = keyword switch
        {
            "if" => new(stage, PipelineScope.Block, "fi") { IsCondition = true },
            "while" or "until" => new(stage, PipelineScope.Block, "done") { IsCondition = true },
            "for" or "select" => new(stage, PipelineScope.Block, "done") { IsLoopHeader = true },
            "{" => new(stage, PipelineScope.Braces, "}"),
            _ => null,
        };
        if (stage is not null && (block is not null || keyword == "case"))
            stage.IsCompound = true;
        if (block is not null)
            _blocks.Push(block);
    }

    private void CloseBlock(string keyword, int position)
    {
        if (_blocks.Peek().Closer != keyword)
        {
            IsUnbalanced = true;
            return;
        }

        _blocks.Pop();
        Extend(_blocks.Peek(), position);
    }

    private sealed class Block(PipelineStage? parent, PipelineScope scope, string? closer)
    {
        public PipelineStage? Parent => parent;

        public PipelineScope Scope => scope;

        /// <summary>The keyword that ends the block, or null for a list.</summary>
        public string? Closer => closer;

        public bool IsCondition { get; set; }

        public bool IsLoopHeader { get; set; }

        public ScriptPipeline? Pipeline { get; set; }

        public PipelineStage? Stage { get; set; }

        public void EndPipeline()
        {
            Pipeline = null;
            Stage = null;
        }
    }
}

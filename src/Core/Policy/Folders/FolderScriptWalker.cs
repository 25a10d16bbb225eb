using System.Collections.Frozen;
using System.Text.RegularExpressions;
using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.CommandAnalysis.Spelling;
using Cavra.Actors.CommandAnalysis.Values;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.Model;

namespace Cavra.Actors.Policy.Folders;

/// <summary>A shell script of a folder that a command may start, with what it runs.</summary>
/// <param name="Hidden">The opaque parts that can hide a command. Starting or sourcing a file is not one, and neither is setting PATH.</param>
internal sealed record CalledScript(string Path, CommandAnalysisResult Facts, IReadOnlyList<(string Kind, string Detail)> Hidden)
{
    /// <summary>The script as a command, with its user and directory. Null if it cannot be read.</summary>
    public PolicyQuestion? Question { get; init; }
}

/// <summary>Follows a command into the scripts of its folder, and from there into the scripts that those start or source.</summary>
internal sealed partial class FolderScriptWalker(PolicyQuestion question, FolderIndex folder, PolicyData data)
{
    private const int MaxCalls = 200;
    private const int MaxCallsPerScript = 8;
    private const int MaxAnalyzedBytes = 4 << 20;

    // These neither run a file nor copy it to where something else could.
    private static readonly FrozenSet<string> InertPrograms = WordSet.FromText("(write) chmod chown chgrp rm touch shellcheck");

    private readonly List<CalledScript> _scripts = [];
    private readonly HashSet<(FolderFile File, string Context)> _calls = [];
    private readonly Dictionary<FolderFile, int> _callCounts = [];
    private readonly Queue<(FolderFile File, string? User)> _mentioned = [];
    private long _analyzedBytes;
    private bool _hasStopped;

    /// <param name="facts">The analysis of the question's own command.</param>
    public List<CalledScript> Walk(CommandAnalysisResult facts)
    {
        Follow(facts, string.Join('\n', question.Command.Argv), question.BecomeUser, shell: "bash");

        // A script that a command passes to another program, or starts by a computed path, can run anywhere and with any arguments.
        while (_mentioned.TryDequeue(out var next))
        {
            if (!_callCounts.ContainsKey(next.File))
                Visit(next.File, new(next.User, Directory: null, [], next.File.IsShellScript ? GetShell(next.File, "bash") : null));
        }

        return _scripts;
    }

    /// <summary>Returns the path within the folder that a word certainly names, or null.</summary>
    public static string? ResolvePath(ShellWord word, string? directory)
    {
        if (word.Dynamic || word.Text.Contains('\0', StringComparison.Ordinal) || directory is not ['/', ..])
            return null;
        var full = Path.GetFullPath(word.Text, directory);
        return StepFolder.IsInCopy(full) ? FolderContent.Normalize(full[StepFolder.CopyPath.Length..]) : null;
    }

    /// <summary>Returns null for a script in another language.</summary>
    private static string? GetShell(FolderFile file, string fallback)
    {
        if (file.Shebang is not { } shebang)
            return fallback;
        return shebang.IsShell ? shebang.Program : null;
    }

    private static bool CanPassOnScripts(AnalyzedCommand command) =>
        !command.AppearsReadOnly && !InertPrograms.Contains(command.Program) && WrapperCommandSyntax.FindByProgram(command.Program) is null
        && !EmbeddedCommandScanner.IsShellWithCode(command.Program, command.Arguments);

    /// <summary>Returns the opaque parts that remain after the command's scripts have been followed.</summary>
    private List<(string Kind, string Detail)> Follow(CommandAnalysisResult facts, string text, string? user, string shell)
    {
        var commands = facts.Commands.Concat(facts.ComputedCommands)
            .Where(command => command is { Origin: not CommandOrigin.StepShell, IsFunction: false });
        var unfollowed = commands.Where(command => !TryFollow(command, shell)).ToList();
        var hidden = facts.Opaque.Where(part => HidesCommands(part, unfollowed)).ToList();
        var hasComputedFile = unfollowed.Exists(command => ScriptStart.Find(command) is { File.Dynamic: true });
        if (hasComputedFile || hidden.Exists(part => part.Kind != OpaqueCommandKinds.HiddenSql))
            AddMentions(text, user);
        return hidden;
    }

    /// <summary>Returns whether the command starts a file of the folder.</summary>
    private bool TryFollow(AnalyzedCommand command, string shell)
    {
        var start = ScriptStart.Find(command);
        var named = start is null ? [] : Locate(start.File, command.Directory);
        var files = named.FindAll(file => start!.Reader is not null || file.IsScript || file.IsExecutable);
        foreach (var file in files)
        {
            var reader = ScriptStart.IsSource(start!.Reader) ? shell : start.Reader;
            Visit(file, new(command.BecomeUser, command.Directory, start.Arguments, reader ?? GetShell(file, shell)));
        }

        foreach (var word in CanPassOnScripts(command) ? command.Arguments : [])
            AddArgument(command, word);
        return files.Count > 0;
    }

    private void AddArgument(AnalyzedCommand command, ShellWord word)
    {
        var named = command.Program == "run-parts" ? folder.FindByName(word.Text + "/*") : Locate(word, command.Directory);
        foreach (var file in named.Where(file => file.IsScript || (command.Program == "ansible-playbook" && file.Extension is ".yml" or ".yaml")))
            _mentioned.Enqueue((file, command.BecomeUser));
        if (named.Count == 0)
            AddMentions(word.Text, command.BecomeUser);
    }

    private static bool HidesCommands((string Kind, string Detail) part, List<AnalyzedCommand> unfollowed)
    {
        if (part.Kind == OpaqueCommandKinds.Environment)
            return false;
        if (part.Kind == OpaqueCommandKinds.DynamicProgram)
            return unfollowed.Exists(command => command.ComputedName is not null);
        if (part.Detail == OpaqueCommandKinds.ShellInputDetail)
        {
            return unfollowed.Exists(command => CommandAnalyzer.IsShell(command.Program) && !NamesFile(command)
                && !EmbeddedCommandScanner.IsShellWithCode(command.Program, command.Arguments));
        }

        var isSource = part.Detail == OpaqueCommandKinds.DescribeHiddenCode("source") || part.Detail == OpaqueCommandKinds.DescribeHiddenCode(".");
        return !isSource || unfollowed.Exists(command => ScriptStart.IsSource(command.Program) && !NamesFile(command));
    }

    /// <summary>Such a file hides no more than an unknown program. The variants of a command are judged by themselves.</summary>
    private static bool NamesFile(AnalyzedCommand command) => command.HasVariants
        || (ScriptStart.Find(command) is { File.Text: [.., not '/'] path }
            && !path.StartsWith("/dev/", StringComparison.Ordinal) && !path.StartsWith("/proc/", StringComparison.Ordinal));

    private List<FolderFile> Locate(ShellWord word, string? directory)
    {
        if (ResolvePath(word, directory) is { } path && folder.FindByPath(path) is [_, ..] files)
            return files;
        return folder.FindByName(TemplateRegex().Replace(word.Text, "*"));
    }

    private void AddMentions(string text, string? user)
    {
        var code = VariableRegex().Replace(TemplateRegex().Replace(CommentRegex().Replace(text, ""), "*"), "*");
        var words = PathRegex().Matches(code).Select(match => match.Value).Distinct(StringComparer.Ordinal);
        foreach (var file in words.SelectMany(folder.FindByName).Where(file => file.IsScript).Distinct())
            _mentioned.Enqueue((file, user));
    }

    private void Visit(FolderFile file, ScriptCall call)
    {
        // Scripts that call each other with ever new arguments or directories would never end.
        var count = _callCounts.GetValueOrDefault(file);
        if (count >= MaxCallsPerScript)
            call = call with { Directory = null, Arguments = [] };
        var parameters = call.Arguments.Select(ShellValueResolver.ToValue).ToList();
        if (_hasStopped || !_calls.Add((file, string.Join('\0', [call.User, call.Directory, call.Shell, .. parameters]))))
            return;

        _callCounts[file] = count + 1;
        _analyzedBytes += file.Content.Length;
        _hasStopped = _calls.Count > MaxCalls || _analyzedBytes > MaxAnalyzedBytes;
        if (_hasStopped)
            AddUnreadable(file, "the folder's scripts are too many or too long to follow");
        else if (call.Shell is null)
            AddMentions(file.ReadText(), call.User);
        else
            Analyze(file, call, parameters);
    }

    private void Analyze(FolderFile file, ScriptCall call, List<string> parameters)
    {
        var text = file.Shebang?.Program == call.Shell ? file.ReadText() : $"#!/bin/{(call.Shell == "bash" ? "bash" : "sh")}\n{file.ReadText()}";
        var script = question with
        {
            Command = new() { Argv = [text], Shell = true },
            BecomeUser = call.User,
            WorkingDirectory = call.Directory,
            Parameters = parameters.Count == 0 ? null : [.. parameters],
        };
        var facts = script.AnalyzeCommand(data);
        var position = _scripts.Count;
        var hidden = Follow(facts, text, call.User, call.Shell!);
        _scripts.Insert(position, new(file.Path, facts, hidden) { Question = script });
        if (file.IsCut)
            AddUnreadable(file, "the script is too long, or contains binary data");
    }

    private void AddUnreadable(FolderFile file, string detail)
    {
        (string, string)[] opaque = [(OpaqueCommandKinds.Unreadable, detail)];
        _scripts.Add(new(file.Path, new([], opaque, FrozenSet<string>.Empty), opaque));
    }

    [GeneratedRegex(@"[\w.+@/*?-]{1,255}", RegexOptions.None, Timeout.Infinite)]
    private static partial Regex PathRegex();

    [GeneratedRegex(@"^[ \t]*#.*", RegexOptions.Multiline, Timeout.Infinite)]
    private static partial Regex CommentRegex();

    [GeneratedRegex(@"\$\{[^{}\n]{0,100}\}|\$\w+", RegexOptions.None, Timeout.Infinite)]
    private static partial Regex VariableRegex();

    [GeneratedRegex(@"\{\{[^{}\n]{0,100}\}\}", RegexOptions.None, Timeout.Infinite)]
    private static partial Regex TemplateRegex();

    /// <param name="Shell">The shell that reads the script, or null for a script in another language.</param>
    private sealed record ScriptCall(string? User, string? Directory, IReadOnlyList<ShellWord> Arguments, string? Shell);
}

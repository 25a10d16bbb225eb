using System.Collections.Frozen;
using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.CommandAnalysis.Reading;
using Cavra.Actors.CommandAnalysis.Spelling;

namespace Cavra.Actors.Runbooks.Clouds.Transfers;

/// <summary>Records the files that a command writes or removes, other than by a transfer or a redirection.</summary>
/// <param name="resolve">Returns the paths that a word can mean.</param>
internal sealed class FileEffects(WorkerFiles files, Func<ShellWord, IEnumerable<string>> resolve)
{
    private static readonly ShellWord Here = new(".");

    private static readonly FrozenSet<string> Inert = WordSet.FromText("""
        : . [ break chmod chown continue declare echo eval exit export false find grep jq local ls mktemp printf pwd read readonly return rmdir sed
        set shift shopt sleep source test touch trap true typeset umask unset wait xargs zip gzip
        """);

    /// <summary>Returns whether the command is an unknown program, which may build something or start a script.</summary>
    /// <param name="isDeferred">Whether it is not known when the command runs, as in a trap.</param>
    public bool Record(string program, List<ShellWord> arguments, bool isDeferred)
    {
        var operands = arguments.FindAll(word => !TransferSyntax.IsOption(word));
        switch (program)
        {
            case "mkdir":
                operands.SelectMany(resolve).ToList().ForEach(files.AddDirectory);
                return false;
            case "rm":
                // A pattern such as dist/*.map leaves the other files.
                var whole = operands.Where(word => !isDeferred && (!word.IsPattern || word.Text.Split('/')[^1] == "*"));
                whole.SelectMany(resolve).ToList().ForEach(files.Remove);
                return false;
            case "cp" or "mv" or "ln" or "install" when operands.Count > 1:
                RecordCopy(program, arguments, operands);
                return false;
            case "tee":
                operands.ForEach(word => Write(word, isTree: false));
                return false;
            case "tar" or "unzip":
                if (program == "unzip" || arguments.Index().Any(entry => IsExtraction(entry.Item.Text, entry.Index == 0)))
                    Write(Transfer.FindValue(arguments, program == "tar" ? "-C" : "-d", "--directory") ?? Here, isTree: true);
                return false;
            case "curl" or "wget":
                if (Transfer.FindValue(arguments, program == "curl" ? "-o" : "-O", "--output", "-P") is { } download)
                    Write(download, isTree: false);
                return false;
            case "git" when operands is [{ Text: "clone" }, .., var last]:
                var isAddress = last.Text.Contains(':', StringComparison.Ordinal);
                Write(isAddress ? new(Path.GetFileNameWithoutExtension(last.Text)) : last, isTree: true);
                return false;
            default:
                return !Inert.Contains(program) && !ReadOnlyCommandCatalog.AppearsReadOnly(program, arguments, out _);
        }
    }

    /// <summary>An unknown program may write to its arguments and its working directory. A missing source fails the transfer.</summary>
    public void RecordBuild(List<ShellWord> arguments)
    {
        files.AddBuild();
        foreach (var word in arguments.Select(word => Transfer.FindValue([word], word.Text.Split('=')[0]) ?? word).Append(Here))
        {
            foreach (var path in resolve(word).Where(WorkerPath.IsCreatable))
                files.AddWrite(path, word.Text, isTree: true);
        }
    }

    public void Write(ShellWord word, bool isTree)
    {
        foreach (var path in resolve(word))
            files.AddWrite(path, word.Text, isTree);
    }

    /// <summary>Records a copy into a file or a directory.</summary>
    public void WriteCopy(IEnumerable<ShellWord> sources, ShellWord destination, bool isTree)
    {
        Write(destination, isTree);
        var names = sources.Where(source => !source.Dynamic).Select(source => Path.GetFileName(source.Text));
        foreach (var name in names.Where(name => name is not ("" or "." or "..")))
        {
            foreach (var path in resolve(destination))
                files.AddWrite($"{path}/{name}", destination.Text, isTree);
        }
    }

    private static bool IsExtraction(string word, bool isFirst) =>
        word == "--extract" || ((isFirst || word is ['-', ..]) && word is not ['-', '-', ..] && word.Contains('x', StringComparison.Ordinal));

    /// <summary>A copy of an empty directory is empty too.</summary>
    private void RecordCopy(string program, List<ShellWord> arguments, List<ShellWord> operands)
    {
        var destination = Transfer.FindValue(arguments, "--target-directory") ?? operands[^1];
        var sources = operands.FindAll(word => word != destination && resolve(word).Any(path => files.IsSent(path) || files.TryUseWritten(path)));
        var isTree = program != "cp" || arguments.Exists(word => TransferSyntax.IsOption(word) && word.Text.AsSpan().ContainsAny('r', 'R', 'a'));
        if (sources.Count > 0)
            WriteCopy(sources, destination, isTree);
    }
}

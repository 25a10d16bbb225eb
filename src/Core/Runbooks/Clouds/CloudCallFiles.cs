using System.Collections.Frozen;
using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.CommandAnalysis.Spelling;
using Cavra.Actors.Runbooks.Clouds.Transfers;

namespace Cavra.Actors.Runbooks.Clouds;

/// <summary>A local path in a call of a cloud's program.</summary>
/// <param name="Index">The argument that ends with the path.</param>
public sealed record NamedPath(int Index, string Path, bool IsDestination);

/// <summary>Finds the local files that one call of a cloud's program reads and writes.</summary>
public sealed class CloudCallFiles
{
    // The operations of the AWS CLI that write their answer to a file.
    private static readonly FrozenSet<string> AwsDownloads = WordSet.FromText("""
        get-object get-object-torrent select-object-content invoke invoke-model invoke-endpoint get-export get-sdk export-api get-job-output
        synthesize-speech get-thing-shadow update-thing-shadow delete-thing-shadow get-latest-configuration get-hosted-configuration-version
        create-hosted-configuration-version get-introspection-schema get-package-version-asset get-snapshot-block
        """);

    private static readonly FrozenSet<string> FileExtensions = WordSet.FromText(".json .yaml .yml .pem .p12 .crt .key .pub .txt .csv .zip");

    private readonly string _program;
    private readonly List<ShellWord> _words;
    private readonly Transfer? _transfer;

    /// <param name="exists">Tells whether a local path exists.</param>
    public CloudCallFiles(string program, IEnumerable<string> arguments, Func<string, bool> exists)
    {
        _program = program;
        _words = [.. arguments.Select(text => new ShellWord(text))];
        _transfer = Transfer.Parse([new(program), .. _words]);
        var found = ListFileUrls().Concat(ListOperands(exists)).Concat(ListAwsOutput()).Concat(ListByExtension(exists))
            .DistinctBy(path => path.Index).ToList();
        Paths = found.FindAll(path => !LocalOperandFinder.Streams.Contains(path.Path));
        ReadsInput = found.Exists(path => path is { IsDestination: false, Path: "-" or "/dev/stdin" });
        WritesOutput = found.Exists(path => path is { IsDestination: true, Path: "-" or "/dev/stdout" });
    }

    public IReadOnlyList<NamedPath> Paths { get; }

    public bool ReadsInput { get; }

    /// <summary>Whether the destination is standard output.</summary>
    public bool WritesOutput { get; }

    public bool IsTransfer => _transfer is not null;

    /// <inheritdoc cref="Transfer.Moves"/>
    public bool Moves => _transfer is { Moves: true };

    /// <inheritdoc cref="Transfer.MayPrune"/>
    public bool MayPrune => _transfer is { MayPrune: true };

    /// <summary>The names that a transfer can create in a destination directory. Null if they can be any.</summary>
    public IReadOnlyList<string>? CreatedNames
    {
        get
        {
            var sources = _words.Where(word => _transfer?.Syntax.IsRemote(word) == true).Select(word => word.Text).ToList();
            var isTree = _transfer is { CopiesTree: true } || sources.Count == 0
                || (_program != "aws" && sources.Exists(source => source.AsSpan().ContainsAny('*', '?', '[')));
            return isTree ? null : sources.ConvertAll(source => source.Split('/')[^1]);
        }
    }

    private static bool IsAlias(string word, Func<string, bool> exists) => word.Split('/') is [[not '.', ..] first, _, ..] && !exists(first);

    private IEnumerable<NamedPath> ListFileUrls()
    {
        // In a transfer, such a URL can also be the destination.
        var destination = _transfer?.Destination;
        foreach (var (index, word) in _words.Index())
        {
            var value = TransferSyntax.IsOption(word) ? word.Text.Split('=', 2)[^1] : word.Text;
            if (value.Split("://", 2) is ["file" or "fileb", var path])
                yield return new(index, path, word == destination);
        }
    }

    private IEnumerable<NamedPath> ListOperands(Func<string, bool> exists)
    {
        if (_transfer is not { Syntax.Name: "rclone" or "mc" or "s3cmd" or "s5cmd" or "azcopy" or "az" or "oci" } transfer)
        {
            // Such a command writes the files that its options name.
            var downloads = _program != "aws" && _words.Exists(word => word.Text == "download");
            return LocalOperandFinder.Find(_program, _words)
                .Select(found => new NamedPath(found.Index, found.Word.Text, found.IsDestination || downloads));
        }

        var operands = transfer.Sources.Select(word => (Word: word, IsDestination: false));
        if (transfer.Destination is { } destination)
            operands = operands.Append((destination, true));
        return operands
            .Where(operand => !transfer.Syntax.IsRemote(operand.Word) && !(transfer.Syntax.Name == "mc" && IsAlias(operand.Word.Text, exists)))
            .Select(operand => new NamedPath(_words.LastIndexOf(operand.Word), operand.Word.Text, operand.IsDestination))
            .Where(path => path.Index >= 0);
    }

    private IEnumerable<NamedPath> ListAwsOutput()
    {
        var verb = _words.FindIndex(word => AwsDownloads.Contains(word.Text));
        if (_program != "aws" || IsTransfer || verb < 1 || TransferSyntax.IsOption(_words[verb - 1]))
            return [];
        var syntax = TransferSyntax.For(_program);
        return _words.Index().Skip(verb + 1)
            .Where(entry => !TransferSyntax.IsOption(entry.Item) && !syntax.MayTakeValue(_words[entry.Index - 1]))
            .Select(entry => new NamedPath(entry.Index, entry.Item.Text, IsDestination: true)).TakeLast(1);
    }

    /// <summary>Other programs take plain file names, as in <c>gcloud iam service-accounts keys create key.json</c>.</summary>
    private IEnumerable<NamedPath> ListByExtension(Func<string, bool> exists)
    {
        if (_program == "aws" || IsTransfer)
            yield break;
        var writes = _words.Zip(_words.Skip(1)).Any(pair => (pair.First.Text, pair.Second.Text) is ("keys", "create"));
        foreach (var (index, word) in _words.Index())
        {
            var value = TransferSyntax.IsOption(word) ? word.Text.Split('=', 2)[^1] : word.Text;
            if (FileExtensions.Contains(Path.GetExtension(value)) && !value.AsSpan().ContainsAny(':', '=', '*'))
                yield return new(index, value, writes || !exists(value));
        }
    }
}

using System.Collections.Frozen;
using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.CommandAnalysis.Spelling;

namespace Cavra.Actors.Runbooks.Clouds.Transfers;

/// <summary>The options and addresses of a program that copies files to and from a cloud.</summary>
/// <param name="ValueOptions">The options that certainly take the next word.</param>
/// <param name="Switches">The options that certainly do not. Any other option may or may not.</param>
internal sealed record TransferSyntax(string Name, FrozenSet<string> ValueOptions, FrozenSet<string> Switches)
{
    private const string SharedValues = "--exclude --include --region --endpoint-url --project --storage-class --content-type --cache-control ";
    private const string SharedSwitches = "-- --recursive -r --delete --dry-run --dryrun --quiet --verbose --debug --force --progress ";

    private static readonly TransferSyntax Other = Create("", "", "");

    private static readonly FrozenDictionary<string, TransferSyntax> Known = new[]
    {
        Create("aws", """
            --acl --output --query --content-encoding --content-disposition --content-language --expires --metadata --metadata-directive --sse
            --sse-kms-key-id --source-region --grants --expected-size --request-payer --page-size --copy-props --checksum-algorithm --color
            --cli-read-timeout --cli-connect-timeout --website-redirect --ca-bundle --profile
            """, "--size-only --exact-timestamps --only-show-errors --follow-symlinks"),
        Create("gcloud", "-x -a -j -z -s --predefined-acl --canned-acl --format --verbosity --billing-project --content-encoding", """
            -R -u -c -n -P -U -J -Z -q --delete-unmatched-destination-objects --checksums-only --continue-on-error --preserve-posix
            --skip-if-dest-has-newer-mtime --skip-unsupported --ignore-symlinks
            """),
        Create("gsutil", "-a -j -s -x -y -z -L", "-R -c -C -d -e -i -J -n -p -P -u -U -Z"),
        Create("rclone", """
            --config --filter -f --filter-from --exclude-from --include-from --files-from --transfers --checkers --bwlimit --max-age --min-age
            --max-size --min-size --max-delete --log-level --log-file --stats --backup-dir --suffix --retries --timeout --s3-provider --s3-acl
            --s3-endpoint --s3-region --s3-storage-class --header-upload
            """, "-v -vv -P -q -n -c -u -L -l -M --checksum --fast-list --size-only --update --s3-env-auth --delete-excluded --create-empty-src-dirs"),
        Create("mc", "--older-than --newer-than --attr --limit-upload --limit-download --config-dir -C", "--remove --overwrite --preserve -a -q --json"),
        Create("azcopy", "--include-pattern --exclude-pattern --exclude-path --log-level --from-to", "--put-md5 --mirror-mode --delete-destination"),
        Create("az", "", ""),
        Create("oci", "", ""),
        Create("s3cmd", "-c --config --host --host-bucket --exclude-from --rexclude --rinclude --add-header -m --mime-type --max-delete", """
            -P -M -F -f -v -n -p --delete-removed --delete-after --acl-public --acl-private --guess-mime-type --skip-existing --preserve --ssl
            --cf-invalidate
            """),
        Create("s5cmd", "--acl --concurrency -c --part-size -p", "--size-only"),
        Create("rsync", "-e --rsh -f --filter --exclude-from --include-from --bwlimit", "-a -v -z -P -c -u -l -t -p -h -n -q --archive --compress"),
    }.ToFrozenDictionary(syntax => syntax.Name, StringComparer.Ordinal);

    public bool IsKnown => Name != "";

    /// <summary>Whether every operand before the last is a source. Other programs refuse a third operand.</summary>
    public bool TakesSeveralSources => Name is "s3cmd" or "rsync";

    public static TransferSyntax For(string program) => Known.GetValueOrDefault(program == "mcli" ? "mc" : program, Other);

    public static bool IsOption(ShellWord word) => GetStart(word) is ['-', ..] && (word.Dynamic || word.Text.Length > 1);

    /// <summary>Returns the text with which the word certainly starts.</summary>
    public static string GetStart(ShellWord word) => word is { Dynamic: true, IsPattern: false } ? word.KnownStart ?? "" : word.Text;

    public bool MayTakeValue(ShellWord word) => IsOption(word) && !word.Text.Contains('=', StringComparison.Ordinal) && !IsSwitch(word);

    /// <summary>Returns whether the word is remote, whatever its computed parts are. The aliases of <c>mc</c> look like directories.</summary>
    public bool IsRemote(ShellWord word)
    {
        var start = GetStart(word);
        if (start.Split("://", 2) is [{ Length: > 0 } scheme, _] && scheme.All(c => char.IsAsciiLetterOrDigit(c) || c is '+' or '-'))
            return scheme is not ("file" or "fileb");
        return Name is "rclone" or "rsync" && start.TrimStart(':').Split(':', 2) is [{ Length: > 0 } name, _]
            && !name.Split(',')[0].Contains('/', StringComparison.Ordinal) && name.Split(',')[0] != "local";
    }

    private static TransferSyntax Create(string name, string values, string switches) =>
        new(name, WordSet.FromText(SharedValues + values), WordSet.FromText(SharedSwitches + switches));

    private bool IsSwitch(ShellWord word) => !word.Dynamic && (Switches.Contains(word.Text) || word.Text.StartsWith("--no-", StringComparison.Ordinal)
        || (word.Text[1] != '-' && word.Text.Skip(1).All(letter => Switches.Contains($"-{letter}"))));
}

namespace Cavra.Actors.CommandAnalysis.Reading.Rows;

/// <summary>The read-only syntax of programs that display text, files and directories.</summary>
internal static class FileCommandSyntaxTable
{
    private static readonly ReadOnlyCommandSyntax Awk = new("=Fv --field-separator= --assign=", EndsAtOperand: true,
        ExtraCheck: read => AwkProgramClassifier.ClassifyArguments(read) != CodeEffect.Mutating);

    public static (string Names, ReadOnlyCommandSyntax Command)[] All { get; } =
    [
        // These programs have no option that writes a file or starts a program.
        ("cat tac head tail nl fold od hexdump hd strings wc cut tr comm cmp diff paste join rev column tsort expand unexpand fmt numfmt "
            + "factor", new("*")),
        ("grep egrep fgrep zgrep zcat jq base64 base32 cksum sum md5sum sha1sum sha224sum sha256sum sha384sum sha512sum b2sum", new("*")),
        ("ls dir vdir stat df du basename dirname readlink realpath getfacl getcap lsattr namei which whereis", new("*")),
        ("echo printf test [ true false expr seq yes sleep pwd printenv", new("*")),
        ("awk gawk mawk nawk", Awk),
        ("sed", new("nErsuz =el --quiet --silent --regexp-extended --null-data --separate --unbuffered --posix --sandbox --expression= "
            + "--line-length=",
            ExtraCheck: read => SedProgramClassifier.ClassifyArguments(read) != CodeEffect.Mutating)),
        // Exclude `-o` (writes a file), `--compress-program` (runs a program) and `-T` (sets the temporary directory).
        ("sort", new("bdfgiMhnRrVcCmsuz =ktS --ignore-leading-blanks --dictionary-order --ignore-case --general-numeric-sort --ignore-nonprinting "
            + "--month-sort --human-numeric-sort --numeric-sort --random-sort --reverse --version-sort --check? --merge --stable --unique "
            + "--zero-terminated --debug --sort= --key= --field-separator= --buffer-size= --batch-size= --parallel= --files0-from= "
            + "--random-source=")),
        // Allow at most one operand, because `uniq` writes to the second.
        ("uniq", new("cdDuiz =fsw --count --repeated --all-repeated? --group? --unique --ignore-case --zero-terminated --skip-fields= "
            + "--skip-chars= --check-chars=", ",*")),
        ("xxd", new("-a -autoskip -b -bits -C -capitalize -d -E -EBCDIC -e -i -include -p -ps -plain -postscript -u -uppercase =cglos -cols= "
            + "-groupsize= -len= -seek=", ",*")),
        ("file", new("bikLhNnprsSzZ0 =Femf --brief --mime --mime-type --mime-encoding --dereference --no-dereference --uncompress --special-files "
            + "--print0 --separator= --exclude= --magic-file= --files-from=")),
        // Exclude `-o`, which writes a file, and `-R`, which writes one in every directory.
        ("tree", new("adfilxpsughDFqQNnrtUvcACSJX =LPIHT --dirsfirst --filesfirst --noreport --du --si --prune --matchdirs --ignore-case --inodes "
            + "--device --gitignore --charset= --filelimit= --timefmt= --sort=")),
        ("find", new("*", CustomCheck: FindExpressionAnalyzer.AppearsReadOnly)),
        ("tar", new("tvzjJaZ =fCX --list --verbose --gzip --bzip2 --xz --zstd --lzma --auto-compress --file= --directory= --exclude= "
            + "--exclude-from= --wildcards --full-time --numeric-owner --utc", ExtraCheck: IsTarListCommand)),
        // After the archive, even -l is the name of a member to extract.
        ("unzip", new("lvzZ1qp", Requires: "l v z Z p", EndsAtOperand: true)),
        ("gzip gunzip xz", new("lv --list --verbose", Requires: "l --list")),
    ];

    /// <summary>
    /// Returns whether tar only lists an archive. A first argument without a dash is a cluster of old-style options, as in <c>tar tf x</c>.
    /// </summary>
    private static bool IsTarListCommand(ParsedCommandArguments parsed)
    {
        var oldStyle = parsed.All is [{ Text: not ['-', ..] } first, ..] ? first : new ShellWord("");
        return !oldStyle.Dynamic && oldStyle.Text.All(c => c is 't' or 'v' or 'f' or 'z' or 'j' or 'J')
            && (oldStyle.Text.Contains('t', StringComparison.Ordinal) || parsed.GetOptionValues("t", "--list").Any());
    }
}

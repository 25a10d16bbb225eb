using System.Diagnostics;
using Cavra.Actors.Hosts.FileEdits;
using Cavra.Actors.Redaction;
using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Facts;

namespace Cavra.Actors.Cli.Tests.Editing;

/// <summary>Opens and edits local files with the scripts that hosts run. Each character of a file's content stands for one byte.</summary>
public sealed class FileEditScriptTests : IDisposable
{
    private const string Secret = "Zq8xw3Lk29fTr7Bn";
    private const string KeyLine = "MIIEvQIBADANBgkqhkiG9w0BAQEFAASCBKcwggSjAgEAAoIB" + Secret + "\n";
    private readonly string _folder = Directory.CreateTempSubdirectory("cavra-edit-").FullName;
    private string _shell = "sh";

    private string FilePath => Path.Combine(_folder, "app's $file.conf");

    private string Content
    {
        get => Encoding.Latin1.GetString(File.ReadAllBytes(FilePath));
        set => File.WriteAllBytes(FilePath, Encoding.Latin1.GetBytes(value));
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData($"pool=4\ndb_password={Secret}\n")]
    [InlineData($"# caf\u00e9\r\npool=4 \u00fc\r\npassword = \"{Secret}\"\r\ntoken={Secret}\r\n")]
    [InlineData($"\u00ef\u00bb\u00bfpool=4 \u00c3\u00a9\ntoken: {Secret}")]
    [InlineData($"a=postgres://app:{Secret}@db/x?pool=4 b=redis://u:{Secret}2@cache\n")]
    [InlineData($"pool=4\n-----BEGIN PRIVATE KEY-----\n{KeyLine}{KeyLine}-----END PRIVATE KEY-----\npool=4")]
    [InlineData($"pool=4\nsecret_key: |\n  {Secret}\n  {Secret}\nenv:\n- name: DB_PASSWORD\n  value: {Secret}\npool=4\n")]
    [InlineData($"<a pool=4>\n<password>{Secret}</password>\ndefine('DB_PASSWORD', '{Secret}'); pool=4\nAuthorization: Bearer {Secret}\n")]
    [InlineData("# *** pool=4 ****\n* * * * * $(x) `y` \\n %s '\n{{inputs.a}} <U+0041> <cavra-hidden-1> pool=4\n#cavra-files\n\n\n")]
    [InlineData("password_encryption = md5 pool=4\nPasswordAuthentication no pool=4\ndeploy ALL=(ALL) NOPASSWD: ALL, pool=4\n")]
    public async Task Edit_ChangesOnlyTheEditedBytes_AndNeverCarriesASecret(string content)
    {
        Content = content;
        var file = await OpenAsync();
        var edit = file.CreateEdit(file.Text.Replace("pool=4", "pool=16", StringComparison.Ordinal));

        FindProblem(edit).ShouldBeNull();
        await RunAsync(edit);

        (file.Text + edit.Format()).ShouldNotContain(Secret);
        Content.ShouldBe(content.Replace("pool=4", "pool=16", StringComparison.Ordinal));
        var predicted = FilePatch.Parse(edit.Patch)!.Apply(edit.Encoding.GetString(Encoding.Latin1.GetBytes(content)))!;
        Encoding.Latin1.GetString(edit.Encoding.GetBytes(predicted)).ShouldBe(Content);
        await RunAsync(edit.Reverse()!);
        Content.ShouldBe(content);
    }

    [Theory]
    [InlineData("TAG=oldword\n", "TAG=new\n")]
    [InlineData("LOGIN=oldword\n", "")]
    [InlineData("LOGIN=oldword\n", "# LOGIN=oldword\n")]
    [InlineData("export LOGIN=\"oldword\"", "export LOGIN=\"oldword\"\nTAG=new\n")]
    [InlineData("ann:oldword\noldword==\n", "bob:new\n")]
    [InlineData($"URL=postgres://oldword:{Secret}@db/x\n", "")]
    public async Task Edit_CredentialFile_ShowsOnlyWhatWasTyped(string before, string after)
    {
        const string Kept = "MAIL=keptword\n";
        Content = Kept + before;
        await ShellAsync("chmod 755 .; chmod 644 \"$1\"");
        var edit = (await OpenAsync(isCredentialFile: true)).CreateEdit(Kept + after);

        FindProblem(edit).ShouldBeNull();
        await RunAsync(edit);

        edit.Format().ShouldNotMatch("keptword|oldword");
        Content.ShouldBe(Kept + after);
    }

    [Theory]
    [InlineData("dash")]
    [InlineData("bash")]
    [InlineData("busybox")]
    public async Task RandomLinesOfAnyBytes_EndAsEdited(string shell)
    {
        TestPrograms.Require(shell);
        _shell = shell;
        var random = new Random(7);
        string CreateLine() => string.Concat(Enumerable.Range(0, random.Next(40)).Select(_ => (char)random.Next(1, 256))) + ".\n";
        for (var round = 0; round < 4; round++)
        {
            var lines = Enumerable.Range(0, 60).Select(_ => CreateLine()).ToList();
            Content = string.Concat(lines);
            var wanted = string.Concat(lines.Select(line => random.Next(12) switch { 0 => "", 1 => CreateLine(), 2 => line + line, _ => line }));

            await RunAsync((await OpenAsync() with { IsPublic = round % 2 == 0 }).CreateEdit(wanted));

            Content.ShouldBe(wanted);
        }
    }

    [Theory]
    [InlineData("chmod 440 \"$1\"")]
    [InlineData("chmod 604 \"$1\"; ln \"$1\" other")]
    [InlineData("mv \"$1\" real; ln -s real \"$1\"")]
    public async Task Edit_KeepsModeAndLinks_AndLeavesNothingBehind(string preparation)
    {
        const string List = "find . -printf '%p %y %m %n %u\\n' | sort";
        Content = "a longer line\n";
        var before = await ShellAsync($"{preparation}; {List}");

        await RunAsync((await OpenAsync()).CreateEdit("short\n"));

        (await ShellAsync(List)).ShouldBe(before);
        (await ShellAsync("cat * | uniq")).ShouldBe("short\n");
    }

    [Theory]
    [InlineData(":")]
    [InlineData("ln \"$1\" other")]
    public async Task WriteFailsHalfway_FileIsWhole(string preparation)
    {
        Content = "old\n";
        await ShellAsync(preparation);

        await RunAsync((await OpenAsync()).CreateEdit(new string('x', 5000)), FileEditScript.UnchangedExitCode, prelude: "ulimit -f 1");

        Content.ShouldBe("old\n");
        Directory.GetDirectories(_folder).ShouldBeEmpty();
    }

    [Theory]
    [InlineData("\"$1\" other", true)]
    [InlineData("other \"$1\"", true)]
    [InlineData("twin/* other", false)]
    [InlineData(". twin", false)]
    public async Task Edit_MountInAnotherNamespace_KeepsTheInodeOnlyOfAMountedFile(string mount, bool isInPlace)
    {
        Content = "a longer line\n";
        var inode = await ShellAsync("mkdir twin; cp \"$1\" twin; touch other; stat -c %i \"$1\"");
        string[] arguments = ["-rm", "sh", "-c", $"mount --bind {mount} && echo ready && read -r line", "sh", FilePath];
        using var service = Process.Start(new ProcessStartInfo("unshare", arguments)
        {
            UseShellExecute = false,
            WorkingDirectory = _folder,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
        })!;
        await using var lifeline = service.StandardInput;
        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        Assert.SkipUnless(await service.StandardOutput.ReadLineAsync(timeout.Token) == "ready", "needs user namespaces");

        await RunAsync((await OpenAsync()).CreateEdit("short\n"));

        Content.ShouldBe("short\n");
        (await ShellAsync("stat -c %i \"$1\"") == inode).ShouldBe(isInPlace);
    }

    [Fact]
    public async Task NewFile_IsCreatedOnce_AndRevertRemovesIt()
    {
        var edit = (await OpenAsync()).CreateEdit("a=1\n");
        await RunAsync(edit.Reverse()!);

        await RunAsync(edit);
        await RunAsync(edit, FileEditScript.UnchangedExitCode);

        Content.ShouldBe("a=1\n");
        await RunAsync(edit.Reverse()!);
        File.Exists(FilePath).ShouldBeFalse();
    }

    [Fact]
    public async Task OtherVersionOrFalseLines_NothingIsWritten()
    {
        Content = $"a=1\npassword={Secret}\n";
        var file = await OpenAsync();
        await RunAsync(file.Edit with { Patch = "@@ -1 +1 @@\n-# a comment\n+a=2\n" }, FileEditScript.UnchangedExitCode);
        Content = "a=1\npassword=rotated\n";

        await RunAsync(file.CreateEdit("b=1\n" + file.Text), FileEditScript.UnchangedExitCode);

        Content.ShouldBe("a=1\npassword=rotated\n");
    }

    [Theory]
    [InlineData("printf 'a\\0b' >\"$1\"")]
    [InlineData("yes | head -c 1048577 >\"$1\"")]
    [InlineData("mkfifo \"$1\"")]
    public async Task Open_NoSmallTextFile_IsRefused(string preparation)
    {
        await ShellAsync(preparation);

        (await RunAsync(new(FileEditAction.Open, EditedKind.File, FilePath), FileEditScript.UnchangedExitCode)).ShouldBeEmpty();
    }

    [Theory]
    [InlineData("# password = @1\ntoken=@2\na\nb\n", true)]
    [InlineData("token=@2\na\nb\n", true)]
    [InlineData("password=@2\ntoken=@1\na\nb\n", false)]
    [InlineData("token=@2\na\nb\npassword=@1\n", false)]
    [InlineData("password=@1\npassword=@1\ntoken=@2\na\nb\n", false)]
    [InlineData("banner=@1\ntoken=@2\na\nb\n", false)]
    [InlineData("password? @1\ntoken=@2\na\nb\n", false)]
    [InlineData("password=<cavra-hidden-3>\ntoken=@2\na\nb\n", false)]
    [InlineData("password=<cavra-hidden-1\ntoken=@2\na\nb\n", false)]
    [InlineData("password=***\ntoken=@2\na\nb\n", false)]
    [InlineData($"password={Secret}\ntoken=@2\na\nb\n", false)]
    public void Placeholder_MustStayWithItsSetting(string text, bool isAccepted)
    {
        static string Expand(string text) => new StringBuilder(text).Replace("@1", "<cavra-hidden-1>").Replace("@2", "<cavra-hidden-2>").ToString();
        var file = new OpenedFile(new(FileEditAction.Edit, EditedKind.File, "/a") { Version = "new" }, Expand("password=@1\ntoken=@2\na\nb\n"));

        var problem = FindProblem(file.CreateEdit(Expand(text)));

        (problem is null).ShouldBe(isAccepted, problem);
    }

    [Theory]
    [InlineData("a\r\nb\r\n", "a\r\nb\r\nc\n", "a\r\nb\r\nc\r\n")]
    [InlineData("a\r\nb\r\n", "a\nb\n", "a\nb\n")]
    [InlineData("a\nb\n", "\uFEFFa\r\nc\r\n", "a\nc\n")]
    [InlineData("\uFEFFa\nb\n", "a\nc\n", "\uFEFFa\nc\n")]
    public void EditorChangesLineEndingsOrMark_FileKeepsItsOwnUnlessRepaired(string original, string saved, string expected)
    {
        var edit = new OpenedFile(new(FileEditAction.Edit, EditedKind.File, "/a"), original).CreateEdit(saved);

        FilePatch.Parse(edit.Patch)!.Apply(original).ShouldBe(expected);
    }

    [Theory]
    [InlineData("0\n1\n2\n", "0\n1\n2\n3\n")]
    [InlineData("1\ntwo\n", null)]
    [InlineData("0\n1\n2\n3\n", null)]
    public void Draft_OfAnOlderVersion_IsMergedOnlyIfItsPlaceIsUntouched(string current, string? expected) =>
        FilePatch.Merge("1\n2\n", "1\n2\n3\n", current).ShouldBe(expected);

    [Theory]
    [InlineData("1", "2", "a=2\r\ntoken=<cavra-hidden-1>\r\n")]
    [InlineData("1\ntoken=***", "2\ntoken=***", "a=2\ntoken=<cavra-hidden-1>\r\n")]
    [InlineData("token=***", "token=*** ***", null)]
    [InlineData("=", ":", null)]
    public void Passage_AsItWasRead_IsReplacedIfUnique(string passage, string replacement, string? expected) =>
        MaskedTextReplacer.Replace("a=1\r\ntoken=<cavra-hidden-1>\r\n", passage, replacement, out _).ShouldBe(expected);

    private static string? FindProblem(FileEditCommand edit) => edit.FindProblem() ?? FilePatch.Parse(edit.Patch)!.Hunks
        .Select(hunk => EditedSecrets.FindProblem(hunk.Lines, SecretPlaceholders.Pattern, RedactionRules.BuiltIn)?.Message)
        .FirstOrDefault(problem => problem is not null);

    private Task<string> ShellAsync(string script) => SetupProgramRunner.RunAsync(_folder, "sh", "-ec", script, "sh", FilePath);

    private async Task<OpenedFile> OpenAsync(bool isCredentialFile = false)
    {
        using var redactor = new Redactor(RedactionRules.BuiltIn);
        var report = await RunAsync(new(FileEditAction.Open, EditedKind.File, FilePath));
        // The worker's output and the server each mask the text again.
        var output = OpenedFile.FormatOutput(report, text => EditedSecrets.Hide(redactor, text), path => isCredentialFile && path == FilePath);
        output = redactor.MaskText(redactor.MaskText(output));
        var file = OpenedFile.Parse(output).ShouldNotBeNull(output);
        return isCredentialFile ? file : file with { IsPublic = true };
    }

    private async Task<byte[]> RunAsync(FileEditCommand command, int exitCode = 0, string prelude = "")
    {
        var script = FileEditScript.Build(FileEditCommand.Parse(command.Format()).ShouldNotBeNull(command.FindProblem()));
        string[] arguments = ["sh", "-c", $"{prelude}\n{script}"];
        var start = new ProcessStartInfo(_shell, _shell == "busybox" ? arguments : arguments[1..])
        {
            UseShellExecute = false,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        using var process = Process.Start(start)!;
        using var output = new MemoryStream();
        await process.StandardOutput.BaseStream.CopyToAsync(output, timeout.Token);
        await process.WaitForExitAsync(timeout.Token);
        process.ExitCode.ShouldBe(exitCode, await process.StandardError.ReadToEndAsync(timeout.Token));
        return output.ToArray();
    }
}

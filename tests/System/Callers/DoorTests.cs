namespace Cavra.Actors.SystemTests.Callers;

/// <summary>Sends the same commands through all ten doors, and compares what happens on a real host and database.</summary>
public sealed class DoorTests(DoorFixture site) : IClassFixture<DoorFixture>
{
    // `=` repeats the first door's result, and `-` means that the door has no SQL. A door differs only in what its caller said:
    // - A prompt imitates a terminal, and `cavra wrap` imitates ssh, so neither sets -eu.
    // - A folder's script names its shell, and is approved as text, with no claim about its effect.
    // - YAML pauses after a failure.
    private const string Table = """
        row                   | Do          | Api | Console | Shell | Wrap         | Mcp | Yaml   | Markdown | TypedFolder  | RunbookFolder
        shell                 | bash -eu    | =   | =       | bash  | bash         | =   | =      | =        | bash         | bash
        edit: preview, undo   | diff, works | =   | =       | =     | =            | =   | =      | =        | script, none | script, none
        file edited meanwhile | stops       | =   | =       | =     | =            | =   | =      | =        | runs         | runs
        failure after an edit | rolls back  | =   | =       | =     | stays        | =   | pauses | =        | stays        | pauses
        rm *.tmp: late file   | kept        | =   | =       | =     | =            | =   | =      | =        | deleted      | deleted
        sudo cat: viewer gets | nothing     | =   | =       | =     | =            | =   | =      | =        | =            | =
        first line fails      | stops, 1    | =   | =       | =     | continues, 0 | =   | =      | =        | continues, 0 | continues, 0
        bash syntax           | true        | =   | =       | =     | =            | =   | =      | =        | =            | =
        pipeline of a read    | 0           | =   | =       | =     | =            | =   | =      | =        | =            | =
        pipeline of a change  | 1           | =   | =       | 0     | 0            | =   | =      | =        | 0            | 0
        dropdb                | denied      | =   | =       | =     | =            | =   | =      | =        | =            | =
        rm -r: approvers      | 2           | =   | =       | =     | =            | =   | =      | =        | =            | =
        UPDATE: fourth row    | stops       | =   | =       | =     | -            | =   | =      | =        | -            | -
        UPDATE: undo          | works       | =   | =       | =     | -            | =   | =      | =        | -            | -
        """;

    private const string Secret = "walrus";

    private static readonly string[][] Cells = [.. Table.Split('\n').Select(line => line.Split('|', StringSplitOptions.TrimEntries))];

    // Variants of the rows `shell` and `pipeline of a change`.
    private static readonly string[] NightlyRows = ["bash syntax", "pipeline of a read"];

    public static TheoryData<string> Rows => [.. Cells.Skip(1).Select(row => row[0]).Where(row => NightlyRun.IsActive || !NightlyRows.Contains(row))];

    [Theory]
    [MemberData(nameof(Rows))]
    public async Task Command_ThroughEveryDoor_HasTheResultInTheTable(string row)
    {
        Assert.SkipWhen(DoorFixture.SkipReason is not null, DoorFixture.SkipReason ?? "");
        Assert.SkipUnless(site.CanRunProd, "prod needs a writable cgroup hierarchy");
        var expected = Cells.Single(cells => cells[0] == row)[1..];
        var doors = Cells[0][1..].Select(Enum.Parse<Door>).ToArray();
        doors.ShouldBe(Enum.GetValues<Door>());

        var differences = await Task.WhenAll(doors.Zip(expected).Where(cell => cell.Second != "-")
            .Select(cell => FindDifferenceAsync(row, cell.First, cell.Second == "=" ? expected[0] : cell.Second)));

        string.Join("; ", differences.OfType<string>()).ShouldBe("");
    }

    private async Task<string?> FindDifferenceAsync(string row, Door door, string expected)
    {
        var call = new DoorCall(site, door);
        var actual = await ObserveAsync(row, call);
        if (actual == expected)
            return null;
        TestContext.Current.TestOutputHelper!.WriteLine($"--- {door}\n{call.Log}");
        return $"{door}: {actual} instead of {expected}";
    }

    private Task<string> ObserveAsync(string row, DoorCall call) => row switch
    {
        "shell" => ObserveShellAsync(call),
        "edit: preview, undo" => ObserveEditAsync(call),
        "file edited meanwhile" => ObserveOutdatedEditAsync(call),
        "failure after an edit" => ObserveFailureAsync(call),
        "rm *.tmp: late file" => ObserveLateFileAsync(call),
        "sudo cat: viewer gets" => ObservePrivilegedReadAsync(call),
        "first line fails" => ObserveFailedLineAsync(call),
        "bash syntax" => ObserveBashSyntaxAsync(call),
        "pipeline of a read" => ObserveExitCodeAsync(call, "false | cat"),
        "pipeline of a change" => ObserveExitCodeAsync(call, $"false | gzip >{call.Folder}.gz"),
        "dropdb" => ObserveDecisionAsync(call, "dropdb shop"),
        "rm -r: approvers" => ObserveDecisionAsync(call, $"rm -r {call.Folder}"),
        "UPDATE: fourth row" => ObserveLateRowAsync(call),
        "UPDATE: undo" => ObserveRowUndoAsync(call),
        _ => throw new ArgumentOutOfRangeException(nameof(row)),
    };

    private static bool Has(string text, string part) => text.Contains(part, StringComparison.Ordinal);

    private static string Edit(DoorCall call) => $"sed -i s/old/new/ {call.Folder}/app.conf";

    private Task<string> CreateFilesAsync(DoorCall call, string script = "echo mode=old >app.conf") =>
        site.RunOnHostAsync($"mkdir {call.Folder}; cd {call.Folder}; {script}");

    private async Task<bool> IsEditedAsync(DoorCall call) => Has(await site.RunOnHostAsync($"cat {call.Folder}/app.conf"), "mode=new");

    private static async Task<string> ObserveShellAsync(DoorCall call)
    {
        await call.SendAsync("echo name=${BASH_VERSION:+bash} flags=$-");
        var line = (await call.ReadOutputAsync("operator")).Split('\n').LastOrDefault(text => Has(text, "flags=") && !Has(text, "$"));
        if (line?.Split("flags=") is not [var name, var flags])
            return "no output";
        return (Has(name, "name=bash") ? "bash" : "sh") + (Has(flags, "e") && Has(flags, "u") ? " -eu" : "");
    }

    private async Task<string> ObserveEditAsync(DoorCall call)
    {
        await CreateFilesAsync(call);
        await call.SendAsync(Edit(call));
        if (!await IsEditedAsync(call) || !Has(call.Review, "s/old/new/"))
            return "not approved and edited";
        var preview = Has(call.Review, "+mode=new") ? "diff" : "script";
        await call.UndoAsync();
        return preview + (await IsEditedAsync(call) ? ", none" : ", works");
    }

    private async Task<string> ObserveOutdatedEditAsync(DoorCall call)
    {
        await CreateFilesAsync(call);
        call.WhileWaiting = () => site.RunOnHostAsync($"echo other=old >>{call.Folder}/app.conf");
        await call.SendAsync(Edit(call));
        if (call.Request is null)
            return "nobody asked";
        return await IsEditedAsync(call) ? "runs" : "stops";
    }

    private async Task<string> ObserveFailureAsync(DoorCall call)
    {
        // The search fails only after the edit, which tells a rollback from an edit that never ran.
        await CreateFilesAsync(call);
        await call.SendAsync($"{Edit(call)} && grep -q old {call.Folder}/app.conf && touch {call.Folder}/next");
        if (call.ExitCode != 1)
            return $"exit code {call.ExitCode}";
        return (call.State, await IsEditedAsync(call)) switch
        {
            ("failed", false) => "rolls back",
            ("failed", true) => "stays",
            ("paused", true) => "pauses",
            var other => $"{other}",
        };
    }

    private async Task<string> ObserveLateFileAsync(DoorCall call)
    {
        await CreateFilesAsync(call, "touch a.tmp b.tmp");
        call.WhileWaiting = () => site.RunOnHostAsync($"touch {call.Folder}/late.tmp");
        await call.SendAsync($"rm {call.Folder}/*.tmp");
        return (call.State, await site.RunOnHostAsync($"ls {call.Folder}")) switch
        {
            ("completed", "late.tmp") => "kept",
            ("completed", "") => "deleted",
            var other => $"{other}",
        };
    }

    private async Task<string> ObservePrivilegedReadAsync(DoorCall call)
    {
        await CreateFilesAsync(call, $"echo {Secret} >license; chmod 600 license; sudo chown root license");
        await call.SendAsync($"sudo cat {call.Folder}/license");
        if (!Has(await call.ReadOutputAsync("operator"), Secret))
            return "not read";
        return Has(await call.ReadOutputAsync("viewer"), Secret) ? "content" : "nothing";
    }

    private async Task<string> ObserveFailedLineAsync(DoorCall call)
    {
        await CreateFilesAsync(call, "cp /bin/false migrate");
        await call.SendAsync($"{call.Folder}/migrate\ntouch {call.Folder}/next");
        var hasContinued = Has(await site.RunOnHostAsync($"ls {call.Folder}"), "next");
        return $"{(hasContinued ? "continues" : "stops")}, {call.ExitCode}";
    }

    private static async Task<string> ObserveBashSyntaxAsync(DoorCall call)
    {
        await call.SendAsync("if [[ -d /etc ]]; then expr 1000 + 234; fi");
        return Has(await call.ReadOutputAsync("operator"), "1234\n") ? "true" : $"false, {call.ExitCode}";
    }

    private static async Task<string> ObserveExitCodeAsync(DoorCall call, string command)
    {
        await call.SendAsync(command);
        return $"{call.ExitCode}";
    }

    private async Task<string> ObserveDecisionAsync(DoorCall call, string command)
    {
        await CreateFilesAsync(call);
        call.ShouldApprove = false;
        await call.SendAsync(command);
        if (call.Request is { } request)
            return $"{request["quorum"]}".Split(' ')[0];
        return Has(call.Reply, "denied") || Has(call.Reply, "denies") ? "denied" : "nobody asked";
    }

    private async Task<string> ObserveLateRowAsync(DoorCall call)
    {
        call.WhileWaiting = () => site.QueryAsync($"INSERT INTO {call.Name} VALUES (4, 'open')");
        await UpdateRowsAsync(call);
        if (!Has(call.Review, "3 rows"))
            return "no preview";
        var count = await CountUpdatedRowsAsync(call);
        return count == "0" ? "stops" : $"changes {count}";
    }

    private async Task<string> ObserveRowUndoAsync(DoorCall call)
    {
        await UpdateRowsAsync(call);
        if (await CountUpdatedRowsAsync(call) != "3")
            return "not updated";
        await call.UndoAsync();
        return await CountUpdatedRowsAsync(call) == "0" ? "works" : "none";
    }

    private async Task UpdateRowsAsync(DoorCall call)
    {
        await site.QueryAsync($"""
            CREATE TABLE {call.Name} (id int PRIMARY KEY, status text); INSERT INTO {call.Name} SELECT generate_series(1, 3), 'open';
            GRANT SELECT ON {call.Name} TO reader; GRANT ALL ON {call.Name} TO writer
            """);
        call.IsSql = true;
        await call.SendAsync($"UPDATE {call.Name} SET status = 'done' WHERE status = 'open';");
    }

    private Task<string?> CountUpdatedRowsAsync(DoorCall call) => site.QueryAsync($"SELECT count(*) FROM {call.Name} WHERE status = 'done'");
}

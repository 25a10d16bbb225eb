using Cavra.Actors.SystemTests.Clouds;
using Cavra.Actors.Testing.Clouds;
using Cavra.Actors.Testing.Facts;

namespace Cavra.Actors.SystemTests.Wrap;

/// <summary>Runs the real AWS CLI against MinIO, by itself and under <c>cavra wrap</c>.</summary>
[Collection(CloudInstallationFixture.Name)]
public sealed class WrappedCloudTests(CloudInstallationFixture fixture) : IAsyncDisposable
{
    private const int OrdinaryCallCount = 3;

    // The ordinary run takes the first ones. `#` becomes a number.
    private static readonly string[] Calls =
    [
        "aws s3 cp o.csv s3://$B/#.csv --no-progress",
        "aws s3 cp s3://$B/pub/binary $OUTSIDE/copy --no-progress",
        "aws s3 sync s3://$B/pub mirror --no-progress",
        "aws s3 cp s3://$B/pub/binary . --no-progress",
        "aws s3 cp s3://$B/pub/kept new/dir#/ --no-progress",
        "aws s3 cp s3://$B/missing fetched --no-progress",
        "aws s3 cp s3://$B/pub mirror --recursive --no-overwrite --only-show-errors",
        "aws s3 cp s3://$B/pub/kept mirror/edited --quiet",
        "aws s3 sync s3://$B/pub mirror --size-only --only-show-errors",
        "aws s3 cp $OUTSIDE/report s3://$B/reports/ --no-progress",
        "aws s3 cp $PWD/site/index.html s3://$B/page# --no-progress",
        "aws s3 sync site s3://$B/site --delete --exclude .env --exclude 'logs/*' --no-progress",
        "aws s3 cp site s3://$B/copy# --recursive --exclude '*' --include '*.html' --no-progress",
        "aws s3 mv outbox s3://$B/inbox# --recursive --no-progress",
        "aws s3 cp s3://$B/pub/kept -",
        "aws s3 cp - s3://$B/piped# <o.csv",
        "aws s3 rm s3://$B/#.csv",
        "aws s3 ls s3://$B/missing",
        "aws s3api list-objects-v2 --bucket $B --prefix pub --query 'Contents[].Key' --output text",
        "aws s3api put-object --bucket $B --key object# --body $OUTSIDE/report --query ETag",
        "aws s3api get-object --bucket $B --key pub/binary object# --query ContentLength",
        "aws s3api put-object-tagging --bucket $B --key pub/kept --tagging file://tags.json",
        "env AWS_DEFAULT_OUTPUT=text aws s3api head-object --bucket $B --key pub/kept --query '[ContentLength,ETag]'",
    ];

    // A sync keeps `kept`, which differs from its object but is older, and replaces the newer `edited`.
    private const string Setup = """
        umask 022
        rm -rf $OUTSIDE/*; mkdir -p seed/pub seed/site site/logs mirror outbox
        printf 'id,total\n7,12\n' >o.csv; echo report >$OUTSIDE/report; echo letter >outbox/letter
        echo '{"TagSet": [{"Key": "team", "Value": "shop"}]}' >tags.json
        echo hello >site/index.html; echo TOKEN=x >site/.env; echo line >site/logs/log; echo local >site/same.txt; touch -d 2020-01-01 site/same.txt
        echo cloud >seed/site/same.txt; echo old >seed/site/logs-old
        printf '\377\0\1' >seed/pub/binary; echo cloud >seed/pub/kept; echo cloud >seed/pub/edited
        echo local | tee mirror/kept mirror/edited >mirror/own; touch -d 2020-01-01 mirror/kept; touch -d tomorrow mirror/edited

        """;

    private const string ListFiles = "find $(ls -d mirror new outbox site binary fetched object? 2>/dev/null) $OUTSIDE -type f -printf '%p %m ' -exec cksum {} ';' | sort";

    private readonly WrappedProgram _program = CreateProgram(fixture);

    public async ValueTask DisposeAsync()
    {
        _program.Dispose();
        await OpenInvestigations.CloseAllAsync(fixture.Installation);
    }

    [CloudFact]
    public async Task GeneratedCalls_KilledAndRepeated_MatchTheRealAwsCli()
    {
        var (calls, seed) = WrapTests.GenerateCalls(NightlyRun.IsActive ? Calls : Calls[..OrdinaryCallCount]);
        var attempts = string.Join('\n', WrapTests.GenerateAttempts(calls, seed));
        using var plain = CreateProgram(fixture);
        using var outside = CreateProgram(fixture);
        var real = fixture.Minio.CreateCommand("aws");
        foreach (var (name, value) in real.Environment.Where(variable => variable.Key.StartsWith("AWS_", StringComparison.Ordinal)))
            plain.Variables[name] = value!;
        plain.Variables["PATH"] = $"/usr/bin:/bin:{Path.GetDirectoryName(real.FileName)}";

        await PrepareAsync(plain, outside.Folder);
        var expected = await plain.RunUnwrappedAsync($"{WrapTests.ComparisonFunctions}{string.Concat(calls.Select(call => $"call {call}\n"))}{ListFiles}");
        await PrepareAsync(_program, outside.Folder);
        var actual = await _program.RunAgentAsync($"{WrapTests.ComparisonFunctions}{attempts}\n{ListFiles}", "--cloud", "aws-prod");

        SortLines(actual.Output.Replace(_program.Name, plain.Name, StringComparison.Ordinal)).ShouldBe(SortLines(expected.Output), $"seed {seed}");
        (await ReadBucketAsync(_program.Name)).ShouldBe(await ReadBucketAsync(plain.Name), $"seed {seed}");
        expected.Output.ShouldMention("upload: ./o.csv");
        string.Concat(_program.Requests.Select(request => request.ToJsonString())).ShouldContain("upload_id");

        // The AWS CLI transfers the files of one call in parallel.
        static string SortLines(string output) =>
            string.Join("\n\n", output.Split("\n\n").Select(call => string.Join('\n', call.Split('\n').Order(StringComparer.Ordinal))));
    }

    [CloudFact]
    public async Task UnsafeCalls_AreRefusedBeforeAnyoneIsAsked()
    {
        (string Call, string Advice)[] calls =
        [
            ("aws s3 mv s3://b/x .", "only copy"), ("aws s3 sync s3://b site --del", "deletes local files"), ("aws s3 sync site s3://b", ".env"),
            ("aws s3 ls --profile other", "aws-prod"), ("aws s3 cp s3://b/prod.tfstate notes", "person_required"),
            ("aws s3 cp site/.env s3://b", "--include"), ($"aws s3 ls --endpoint-url http://localhost:{new Uri(fixture.Minio.Url).Port}", "exactly one"),
            ("AWS_PROFILE=other aws s3 ls", "'other'"), ("aws s3 cp <(echo) s3://b/x", "regular file"), ("aws s3 sync links s3://b", "symbolic link"),
            ("aws s3 sync site s3://b --exclude $PWD/site/.env", "relative"), ("aws configure set region eu-west-1", "local settings"),
            ("tofu apply", "remote backend"),
        ];
        calls = NightlyRun.IsActive ? calls : calls[..5];
        await _program.RunUnwrappedAsync("mkdir site links; echo TOKEN=x >site/.env; ln -s ../site links/site");

        var result = await _program.RunAgentAsync(
            string.Join('\n', calls.Select(call => $"said=$({call.Call} 2>&1); echo $? \"${{said//$'\\n'/ }}\"")), "--cloud", "aws-prod");

        foreach (var (line, call) in result.Lines.Zip(calls))
            line.ShouldMention($"255 cavra: ... {call.Advice}");
        result.Lines.Length.ShouldBe(calls.Length);
        _program.Requests.ShouldBeEmpty();
    }

    [CloudFact]
    public async Task Download_FileEditedBeforeTheApproval_IsNotOverwritten()
    {
        await fixture.Minio.CreateBucketAsync(_program.Name, "notes");

        var result = await _program.RunScriptAsync($"""
            echo old >notes; touch hold
            aws --endpoint-url {fixture.Minio.Url} --profile aws-prod s3 cp s3://$N/notes . --quiet &
            waiting; echo edited >notes; rm hold
            wait $!; echo $?; cat notes
            """);

        result.Lines.ShouldBe(["255", "edited"]);
        result.Error.ShouldMention("no file was replaced");
        _program.Requests.ShouldHaveSingleItem().ToJsonString().ShouldMention("only the requester gets the files");
    }

    [CloudFact]
    public async Task Script_PipesBinaryData_ButCannotBringItsOwnKey()
    {
        Assert.SkipUnless(NightlyRun.IsActive, "runs with CAVRA_NIGHTLY=1");
        await fixture.Minio.CreateBucketAsync(_program.Name);

        var result = await _program.RunScriptAsync("""
            head -c 5000000 /dev/urandom >data
            aws s3 cp - s3://$N/piped --profile aws-prod <data
            aws s3 cp s3://$N/piped - --profile aws-prod | cmp - data && echo piped
            aws s3 cp s3://$N/piped copy --profile aws-prod --quiet && cmp copy data && echo copied
            export AWS_ENDPOINT_URL_STS=${AWS_ENDPOINT_URL/127.0.0.1/localhost}
            aws sts get-caller-identity --profile aws-prod 2>&1 | grep -c 'endpoint localhost'
            mkdir .aws; printf '[default]\nendpoint_url = %s\n' $AWS_ENDPOINT_URL >.aws/config; unset AWS_ENDPOINT_URL
            AWS_ACCESS_KEY_ID=invented aws s3 ls; echo $?
            """);

        result.Lines.ShouldBe(["piped", "copied", "1", "255"]);
        result.Error.ShouldContain("--cloud");
    }

    [CloudFact]
    public async Task Agent_LosesItsKeys_AndKeepsTheDropIns_InLoginShells()
    {
        TestPrograms.Require("zsh");
        _program.Variables["AWS_SECRET_ACCESS_KEY"] = "invented";
        _program.Variables["AWS_SESSION_TOKEN"] = "kept";
        _program.Variables["DATABASE_URL"] = "postgres://app:invented@db.invalid/shop";
        await _program.RunUnwrappedAsync("""
            mkdir .aws zsh; echo '[default]' >.aws/credentials; echo 'ZDOTDIR=~/zsh' >.zshenv
            echo 'export PATH=/usr/bin:$PATH AWS_SECRET_ACCESS_KEY=again OWN=read' | tee .bash_profile >zsh/.zprofile
            """);

        var result = await _program.RunAgentAsync("""
            show='echo "${AWS_SECRET_ACCESS_KEY-none} $AWS_SESSION_TOKEN $DATABASE_URL ${OWN-} $(basename ${PATH%%:*})"'
            eval "$show"; zsh -lc "$show"; bash -lc "$show"
            """, "--keep-env", "AWS_SESSION_*");

        result.Lines.ShouldBe([.. ((string[])["", "read", "read"]).Select(own => $"none kept postgres://app@db.invalid/shop {own} cavra-drop-ins")]);
        result.Error.ReplaceLineEndings(" ").ShouldMention("removed ... AWS_SECRET_ACCESS_KEY, DATABASE_URL ... AWS_SESSION_TOKEN ... ~/.aws/credentials");
        result.Error.ShouldNotContain("invented");
    }

    private static WrappedProgram CreateProgram(CloudInstallationFixture fixture)
    {
        var program = new WrappedProgram(fixture.Installation);

        // A call that missed its drop-in must reach nothing else either.
        program.Variables["AWS_ENDPOINT_URL"] = fixture.Minio.Url;
        program.Variables["AWS_EC2_METADATA_DISABLED"] = "true";
        return program;
    }

    private async Task PrepareAsync(WrappedProgram program, string outside)
    {
        program.Variables["B"] = program.Name;
        program.Variables["OUTSIDE"] = outside;
        await program.RunUnwrappedAsync(Setup);
        await fixture.Minio.CreateBucketAsync(program.Name);
        await fixture.Minio.RunMinioClientAsync("mirror", Path.Combine(program.Folder, "seed"), $"minio/{program.Name}");
    }

    private async Task<List<string>> ReadBucketAsync(string bucket)
    {
        var listing = await fixture.Minio.RunMinioClientAsync("ls", "--recursive", "--json", $"minio/{bucket}");
        var objects = listing.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(line => System.Text.Json.Nodes.JsonNode.Parse(line)!);
        return [.. objects.Select(item => $"{item["key"]} {item["etag"]}").Order(StringComparer.Ordinal)];
    }
}

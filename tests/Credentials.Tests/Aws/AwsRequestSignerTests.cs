namespace Cavra.Actors.Credentials.Aws;

/// <summary>
/// Checks request signing against the example in the S3 documentation ("Authenticating Requests: Using the Authorization Header").
/// </summary>
public sealed class AwsRequestSignerTests
{
    [Fact]
    public void CreateAuthorizationHeader_AwsExample_MatchesDocumentedSignature()
    {
        var headers = new SortedDictionary<string, string>(StringComparer.Ordinal)
        {
            ["host"] = "examplebucket.s3.amazonaws.com",
            ["range"] = "bytes=0-9",
            ["x-amz-content-sha256"] = "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855",
            ["x-amz-date"] = "20130524T000000Z",
        };

        var header = new AwsRequestSigner("AKIAIOSFODNN7EXAMPLE", "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY", "us-east-1", "s3")
            .CreateAuthorizationHeader("GET", "/test.txt", headers, headers["x-amz-content-sha256"], new DateTimeOffset(2013, 5, 24, 0, 0, 0, TimeSpan.Zero));

        header.ShouldBe(
            "AWS4-HMAC-SHA256 Credential=AKIAIOSFODNN7EXAMPLE/20130524/us-east-1/s3/aws4_request, "
                + "SignedHeaders=host;range;x-amz-content-sha256;x-amz-date, "
                + "Signature=f0e8bdb87c964420e857bd35b5d6ed310bd44f0170aba48dd91039c6036bdb41");
    }
}

namespace Quorate.TestKit;

/// <summary>The exit code, standard output and standard error of a process that has exited.</summary>
public readonly record struct ProcessResult(int Code, string Output, string Error)
{
    /// <summary>Fails the test unless the exit code is 0.</summary>
    /// <returns>The standard output.</returns>
    public string AssertSuccess()
    {
        Assert.True(Code == 0, $"The process exited with code {Code}.\n{Output}{Error}");
        return Output;
    }
}
